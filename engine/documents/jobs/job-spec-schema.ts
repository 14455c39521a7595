import { z } from "zod";
import { nearest } from "../../lib/nearest.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import {
  DRIVERS,
  defaultMaxBackoffMillis,
  type JobSpec,
  NETWORKS,
  ON_LOST,
  PLACEMENTS,
  PULLS,
  SPEC_DEFAULTS,
  type SpecFile,
} from "../../model/job-spec.ts";
import type { Written } from "../document-error.ts";
import { parseDuration } from "../durations.ts";
import { parseCpu, parseSize } from "../sizes.ts";
import { nameOfProgram } from "./plain-spec.ts";
import { parseRelations } from "./relation-syntax.ts";
import { parseSecret, parseVolume, toBase64 } from "./sandbox-syntax.ts";
import { notOneOf, type SpecError, specError } from "./spec-error.ts";
import { validateSpec } from "./spec-rules.ts";

/**
 * The shape of a job spec as people write it in YAML and JSON. Importing zod costs 58 ms: load this
 * module only when there is a document to read. What the values may be stands in `spec-rules.ts`,
 * which the server asks as well.
 */

/** A value with units: `parse` says what it means, or in one sentence why it means nothing. */
const parsed = (parse: (value: unknown) => Result<number, string>) =>
  z.unknown().transform((value, context) => {
    const result = parse(value);
    if (result.ok) return result.value;
    context.addIssue({ code: "custom", message: result.error });
    return z.NEVER;
  });

const duration = (millis: number) => parsed(parseDuration).default(millis);
const texts = z.record(z.string(), z.string()).default({});
const exitCodes = z.array(z.number()).default([]);
const defaults = SPEC_DEFAULTS;

const resources = z.strictObject({
  cpu: parsed(parseCpu).default(defaults.resources.cpuMillis),
  memory: parsed(parseSize).default(defaults.resources.memoryBytes),
  pids: z.number().default(defaults.resources.pids),
});

const retries = z.strictObject({
  count: z.number().default(defaults.retries.count),
  backoff: duration(defaults.retries.backoffMillis),
  max_backoff: parsed(parseDuration).optional(),
  on_exit: exitCodes,
  not_on_exit: exitCodes,
});

const words = z.array(z.string()).default([]);

/** `[gpu=a100]`, or `{gpu: a100}`. */
const nodeLabels = z
  .union([z.array(z.string()), z.record(z.string(), z.string())])
  .transform((labels) =>
    Array.isArray(labels)
      ? labels
      : Object.entries(labels).map(([key, value]) => (value === "" ? key : `${key}=${value}`)),
  )
  .default([]);

const file = z.union([
  z.string(),
  z.strictObject({
    text: z.string().optional(),
    base64: z.string().optional(),
    executable: z.boolean().default(false),
  }),
]);

const jobSpecDocument = z.strictObject({
  name: z.string().optional(),
  command: z.array(z.string()).optional(),
  run: z.string().optional(),
  image: z.string().default(""),
  driver: z.enum(DRIVERS).default(defaults.driver),
  env: texts,
  resources: resources.prefault({}),
  timeout: duration(defaults.timeoutMillis),
  start_timeout: duration(defaults.startTimeoutMillis),
  kill_grace: duration(defaults.killGraceMillis),
  retries: z
    .preprocess((value) => (typeof value === "number" ? { count: value } : value), retries)
    .prefault({}),
  on_lost: z.enum(ON_LOST).default(defaults.onLost),
  once: z.boolean().default(defaults.once),
  priority: z.number().default(defaults.priority),
  labels: texts,
  output_keep: parsed(parseSize).default(defaults.outputKeepBytes),
  entrypoint: words,
  workdir: z.string().default(defaults.workdir),
  user: z.string().default(defaults.user),
  network: z.enum(NETWORKS).default(defaults.network),
  tmp: parsed(parseSize).default(defaults.tmpBytes),
  pull: z.enum(PULLS).default(defaults.pull),
  stdin: z.union([z.string(), z.strictObject({ base64: z.string() })]).default(""),
  files: z.record(z.string(), file).default({}),
  upload: z.string().default(""),
  volumes: words,
  secrets: words,
  artifacts: words,
  devices: words,
  gpus: z.string().default(""),
  result: z.string().default(""),
  notify: z.unknown().optional(),
  require: nodeLabels,
  prefer: nodeLabels,
  placement: z.enum(["", ...PLACEMENTS]).default(""),
  after: z.unknown().optional(),
  array: z.unknown().optional(),
  concurrency: z.unknown().optional(),
});

export type JobSpecDocument = z.infer<typeof jobSpecDocument>;

/**
 * Reads one job spec; the error names the first field that is wrong. With `written` it repeats a
 * value as it stands in the document: `3.10` is a version, and 3.1 is another one.
 */
export function parseJobSpec(
  input: unknown,
  written: Written = () => null,
): Result<JobSpec, SpecError> {
  const oddity = rejectOddity(input);
  if (oddity !== null) return err(oddity);
  const result = jobSpecDocument.safeParse(input, { reportInput: true });
  if (!result.success) return err(firstIssue(result.error.issues, written));
  const command = commandOf(result.data);
  if (!command.ok) return command;
  const place = placeOf(result.data);
  if (!place.ok) return place;
  const relations = parseRelations(result.data, written);
  if (!relations.ok) return relations;
  const more = { ...place.value, ...relations.value };
  return validateSpec(specFrom(result.data, command.value, more));
}

/** Paths at which the schema wants no text, of those where one stands. */
export function pathsOfNumbers(input: unknown): ReadonlySet<string> {
  const issues = jobSpecDocument.safeParse(input).error?.issues ?? [];
  return new Set(issues.filter(({ code }) => code === "invalid_type").map(pathOf));
}

const pathOf = ({ path }: Issue): string => path.join(".");

function rejectOddity(input: unknown): SpecError | null {
  if (!isMapping(input)) {
    return specError("", "a job spec is a mapping of fields", "run: echo hello");
  }
  return rejectLossy(input, []);
}

const DEPTH_MAX = 32;

/** zod silently drops the key `__proto__`, and encoding replaces a lone surrogate with U+FFFD. */
function rejectLossy(value: object, path: readonly string[]): SpecError | null {
  if (path.length > DEPTH_MAX) return specError("", `is nested deeper than ${DEPTH_MAX} levels`);
  for (const key of Object.keys(value)) {
    const inner: unknown = Reflect.get(value, key);
    const here = [...path, key];
    if (key === "__proto__") return specError(here.join("."), "is reserved", "choose another name");
    const fault = rejectValue(inner, here);
    if (fault !== null) return fault;
  }
  return null;
}

function rejectValue(value: unknown, path: readonly string[]): SpecError | null {
  const isText = typeof value !== "string" || value.isWellFormed();
  if (!isText || path.at(-1)?.isWellFormed() === false) {
    return specError(path.join("."), "is not valid UTF-8", "binary data goes into files as base64");
  }
  return typeof value === "object" && value !== null ? rejectLossy(value, path) : null;
}

const isMapping = (value: unknown): value is object =>
  typeof value === "object" && value !== null && !Array.isArray(value);

function commandOf(document: JobSpecDocument): Result<readonly string[], SpecError> {
  const { command, run } = document;
  if (command !== undefined && run !== undefined) {
    return err(specError("run", "stands beside command", "keep one of command and run"));
  }
  if (command !== undefined) return { ok: true, value: command };
  if (run === undefined) return err(specError("command", "is missing", "run: echo hello"));
  return run.trim() === ""
    ? err(specError("run", "is empty", "run: echo hello"))
    : { ok: true, value: ["sh", "-ec", run] };
}

type SandboxFiles = Pick<JobSpec, "volumes" | "secrets" | "files">;
type More = SandboxFiles & Pick<JobSpec, "notify" | "after" | "array" | "concurrency">;

/** What is written in a short form of its own. */
function placeOf(document: JobSpecDocument): Result<SandboxFiles, SpecError> {
  const volumes = all(document.volumes, parseVolume);
  if (!volumes.ok) return volumes;
  const secrets = all(document.secrets, parseSecret);
  if (!secrets.ok) return secrets;
  const files: SpecFile[] = [];
  for (const [path, given] of Object.entries(document.files)) {
    const written = typeof given === "string" ? { text: given, executable: false } : given;
    const { text, executable } = written;
    const base64 = "base64" in written ? written.base64 : undefined;
    if ((text === undefined) === (base64 === undefined)) {
      return err(specError(`files.${path}`, "needs one of text and base64"));
    }
    files.push({ path, content: base64 ?? toBase64(text ?? ""), executable });
  }
  return ok({ volumes: volumes.value, secrets: secrets.value, files });
}

function all<T>(
  texts: readonly string[],
  parse: (text: string) => Result<T, SpecError>,
): Result<readonly T[], SpecError> {
  const values: T[] = [];
  for (const text of texts) {
    const value = parse(text);
    if (!value.ok) return value;
    values.push(value.value);
  }
  return ok(values);
}

function specFrom(document: JobSpecDocument, command: readonly string[], more: More): JobSpec {
  const { resources: wanted, retries: again } = document;
  return {
    name: document.name ?? nameOfProgram(document.run ?? command[0] ?? ""),
    command,
    image: document.image,
    driver: document.driver,
    env: document.env,
    resources: { cpuMillis: wanted.cpu, memoryBytes: wanted.memory, pids: wanted.pids },
    timeoutMillis: document.timeout,
    startTimeoutMillis: document.start_timeout,
    killGraceMillis: document.kill_grace,
    retries: {
      count: again.count,
      backoffMillis: again.backoff,
      maxBackoffMillis: again.max_backoff ?? defaultMaxBackoffMillis(again.backoff),
      onExit: again.on_exit,
      notOnExit: again.not_on_exit,
    },
    onLost: document.on_lost,
    once: document.once,
    priority: document.priority,
    labels: document.labels,
    outputKeepBytes: document.output_keep,
    ...more,
    entrypoint: document.entrypoint,
    workdir: document.workdir,
    user: document.user,
    network: document.network,
    tmpBytes: document.tmp,
    pull: document.pull,
    stdin: typeof document.stdin === "string" ? toBase64(document.stdin) : document.stdin.base64,
    interactive: false,
    held: false,
    upload: document.upload,
    artifacts: document.artifacts,
    result: document.result,
    devices: document.devices,
    gpus: document.gpus,
    require: document.require,
    prefer: document.prefer,
    placement: document.placement,
  };
}

type Issue = z.core.$ZodIssue;

export function firstIssue(issues: readonly Issue[], written: Written): SpecError {
  const [issue] = issues;
  if (issue === undefined) return specError("", "the spec is not valid");
  const path = issue.path.map(String);
  const field = path.join(".");
  switch (issue.code) {
    case "unrecognized_keys":
      return unknownKey(path, issue.keys[0] ?? "");
    case "invalid_type":
      return wrongType(field, issue.expected, { value: issue.input, text: written(path) });
    case "invalid_value":
      return notOneOf(field, issue.values.map(String), issue.input);
    case "invalid_union":
      return wrongType(field, "string", { value: issue.input, text: written(path) });
    default:
      return specError(field, issue.message);
  }
}

const KEYS: Readonly<Record<string, readonly string[]>> = {
  "": Object.keys(jobSpecDocument.shape),
  resources: Object.keys(resources.shape),
  retries: Object.keys(retries.shape),
};

/** Words of other tools for what has another name or place here. */
const ELSEWHERE: Readonly<Record<string, string>> = {
  args: "command",
  depends_on: "after",
  needs: "after",
  affinity: "prefer",
  constraint: "require",
  constraints: "require",
  node: "require",
  policy: "placement",
  argv: "command",
  cmd: "command",
  cpu: "resources.cpu",
  environment: "env",
  mem: "resources.memory",
  memory: "resources.memory",
  mounts: "volumes",
  network_mode: "network",
  pids: "resources.pids",
  script: "run",
  shell: "run",
  working_dir: "workdir",
};

function unknownKey(path: readonly string[], key: string): SpecError {
  const parent = path.join(".");
  const field = [...path, key].join(".");
  const known = KEYS[parent] ?? [];
  if (field === "interactive") {
    const hint = "nl run -i does, and curl with /v1/jobs?interactive; or stdin: TEXT";
    return specError(field, "needs somebody who sends the input", hint);
  }
  const elsewhere = parent === "" && Object.hasOwn(ELSEWHERE, key) ? ELSEWHERE[key] : undefined;
  const suggestion = elsewhere ?? nearest(key, known);
  return specError(
    field,
    "is not a field of a job spec",
    suggestion === null ? `known fields: ${known.join(", ")}` : `did you mean ${suggestion}?`,
  );
}

type Input = { readonly value: unknown; readonly text: string | null };

function wrongType(field: string, expected: string, input: Input): SpecError {
  const { value } = input;
  const message = `must be a ${SPOKEN_TYPES[expected] ?? expected}, not ${typeName(value)}`;
  return specError(field, message, insteadOf(expected, input));
}

/** What was meant, as a rule; empty: who knows. */
function insteadOf(expected: string, { value, text }: Input): string {
  if (expected === "string" && text === "") return 'leave it out, or write ""';
  if (expected === "string") return isPlain(value) ? `quote it: "${text ?? value}"` : "";
  const given: unknown = Array.isArray(value) ? value[0] : value;
  return typeof given === "string" ? unquotedOf(expected, given) : "";
}

const isPlain = (value: unknown): boolean =>
  value === null || typeof value === "number" || typeof value === "boolean";

function unquotedOf(expected: string, text: string): string {
  if (expected === "boolean") return TRUTHS.get(text.toLowerCase()) ?? "";
  if (expected === "record") {
    const [, name, value] = /^([A-Za-z_]\w*)=(\S*)/.exec(text) ?? [];
    return name === undefined ? "" : `write ${name}: "${value}"`;
  }
  return /^\d+$/.test(text) ? `without quotes: ${text}` : "";
}

/** Other tools, and YAML until 1.1, take them for what they say. */
const TRUTHS: ReadonlyMap<string, string> = new Map([
  ...["true", "yes", "on"].map((word) => [word, "write true"] as const),
  ...["false", "no", "off"].map((word) => [word, "write false"] as const),
]);

const SPOKEN_TYPES: Readonly<Record<string, string>> = {
  array: "list",
  object: "mapping",
  record: "mapping",
  boolean: "true or false value",
};

function typeName(input: unknown): string {
  if (input === null || input === undefined) return "nothing";
  if (Array.isArray(input)) return "a list";
  return typeof input === "object" ? "a mapping" : `a ${typeof input}`;
}
