import type { ArgsDef } from "citty";
import { parseDuration } from "../../../engine/documents/durations.ts";
import { validateSpec } from "../../../engine/documents/jobs/spec-rules.ts";
import { parseCpu, parseSize } from "../../../engine/documents/sizes.ts";
import { DRIVERS, ON_LOST } from "../../../engine/model/job-spec.ts";
import { inheritedValue } from "../../cli/input/invalid-utf8.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import { RELATION_ARGS, RELATION_REPEAT, relationFlags } from "./relation-flags.ts";
import { SANDBOX_ARGS, SANDBOX_REPEAT, sandboxFlags } from "./sandbox-flags.ts";
import { oneOf, orReject, parsed, type SpecChange } from "./spec-values.ts";

/** Flags that describe a job: the same fields as in a spec file. */
export const SPEC_ARGS = {
  image: {
    type: "string",
    valueHint: "IMAGE",
    description: "Container image (default: the node's default image)",
  },
  name: { type: "string", valueHint: "NAME", description: "Job name; does not have to be unique" },
  env: {
    type: "string",
    alias: ["e"],
    valueHint: "KEY=VALUE",
    description: "Set an environment variable; KEY alone copies your value; may be repeated",
  },
  cpu: {
    type: "string",
    valueHint: "CORES",
    description: "CPU cores to reserve, also the limit (default 0.5)",
  },
  memory: {
    type: "string",
    alias: ["m"],
    valueHint: "SIZE",
    description: "Memory to reserve, also the limit (default 256Mi)",
  },
  timeout: {
    type: "string",
    valueHint: "TIME",
    description: "Maximum run time of each attempt (default 1h)",
  },
  grace: {
    type: "string",
    valueHint: "TIME",
    description: "Grace period between SIGTERM and SIGKILL (default 10s)",
  },
  retries: {
    type: "string",
    valueHint: "N",
    description: "Number of retries if the program fails (default 0)",
  },
  priority: {
    type: "string",
    valueHint: "0-100",
    description: "Priority; higher starts first (default 50)",
  },
  driver: {
    type: "string",
    valueHint: "NAME",
    description: "Task driver: auto, docker, process or plain",
  },
  "on-lost": {
    type: "string",
    valueHint: "WHAT",
    description: "Action if the job's node is lost: rerun, fail or wait",
  },
  once: { type: "boolean", description: "Run at most once; never start a second attempt" },
  "output-keep": {
    type: "string",
    valueHint: "SIZE",
    description: "Output to keep from the start, and again from the end (default 32Mi)",
  },
  label: {
    type: "string",
    alias: ["l"],
    valueHint: "KEY=VALUE",
    description: "Set a label; may be repeated",
  },
  ...SANDBOX_ARGS,
  ...RELATION_ARGS,
  upload: {
    type: "string",
    valueHint: "DIR",
    description: "Directory, .tar or .tar.gz to upload as /work; respects .gitignore",
  },
  id: {
    type: "string",
    valueHint: "ID",
    description: "Job id; reuse it to retry the same submission safely",
  },
  "idempotency-key": {
    type: "string",
    valueHint: "KEY",
    description: "Submissions with the same key create only one job, from any machine",
  },
} as const satisfies ArgsDef;

export const SPEC_REPEAT: readonly string[] = [
  ...["env", "label"],
  ...SANDBOX_REPEAT,
  ...RELATION_REPEAT,
];

/**
 * Reads the flags, once for however many specs. No schema has to be loaded for them: each is one
 * value of a known kind, and the rules are asked afterwards, as for every spec.
 */
export function specFlags(invocation: Invocation, env: World["env"]): SpecChange {
  const place = sandboxFlags(invocation, env);
  const relations = relationFlags(invocation);
  const text = (flag: string) => invocation.text(flag);
  const cpuMillis = parsed("resources.cpu", text("cpu"), parseCpu);
  const memoryBytes = parsed("resources.memory", text("memory"), parseSize);
  const timeoutMillis = parsed("timeout", text("timeout"), parseDuration);
  const killGraceMillis = parsed("kill_grace", text("grace"), parseDuration);
  const outputKeepBytes = parsed("output_keep", text("output-keep"), parseSize);
  const driver = oneOf("driver", text("driver"), DRIVERS);
  const onLost = oneOf("on_lost", text("on-lost"), ON_LOST);
  const retryCount = invocation.integer("retries", 0, 1_000);
  const priority = invocation.integer("priority", 0, 100);
  const given = invocation.list("env").map((one) => withOwnValue(one, env));
  const [variables, labels] = [pairs("env", given), pairs("label", invocation.list("label"))];
  return (before) => {
    const spec = relations(place(before));
    return orReject(
      validateSpec({
        ...spec,
        name: text("name") ?? spec.name,
        image: text("image") ?? spec.image,
        driver: driver ?? spec.driver,
        env: { ...spec.env, ...variables },
        resources: {
          ...spec.resources,
          cpuMillis: cpuMillis ?? spec.resources.cpuMillis,
          memoryBytes: memoryBytes ?? spec.resources.memoryBytes,
        },
        timeoutMillis: timeoutMillis ?? spec.timeoutMillis,
        killGraceMillis: killGraceMillis ?? spec.killGraceMillis,
        retries: { ...spec.retries, count: retryCount ?? spec.retries.count },
        onLost: onLost ?? spec.onLost,
        once: invocation.toggle("once") ?? spec.once,
        priority: priority ?? spec.priority,
        labels: { ...spec.labels, ...labels },
        outputKeepBytes: outputKeepBytes ?? spec.outputKeepBytes,
      }),
    );
  };
}

/** A name alone is a variable of the one who types, as for docker. */
function withOwnValue(text: string, own: World["env"]): string {
  if (text.includes("=")) return text;
  const value = inheritedValue(text, own);
  if (value !== undefined) return `${text}=${value}`;
  throw new UsageError(`the variable ${text} is not set here`, `--env ${text}=VALUE`);
}

function pairs(flag: string, texts: readonly string[]): Readonly<Record<string, string>> {
  const table: [string, string][] = texts.map((pair) => {
    const equals = pair.indexOf("=");
    if (equals <= 0) throw new UsageError(`"${pair}" is not KEY=VALUE`, `--${flag} KEY=VALUE`);
    return [pair.slice(0, equals), pair.slice(equals + 1)];
  });
  return Object.fromEntries(table);
}
