import { err, ok, type Result } from "../../lib/result.ts";
import { withContentsPatterns } from "../../model/files/artifact-paths.ts";
import { withItemsDependency } from "../../model/job-fields/items-from.ts";
import { COMMAND_BYTES_MAX, type JobSpec, SPEC_BYTES_MAX } from "../../model/job-spec.ts";
import { REDACTED } from "../../model/jobs/redacted.ts";
import { withoutRestriction } from "../../model/jobs/restricted.ts";
import { isVariableName } from "../../model/jobs/variable-name.ts";
import { checkCarry } from "./carry-rules.ts";
import { checkFields, tooMany } from "./field-rules.ts";
import { checkHere } from "./here-rules.ts";
import { imageError } from "./image-reference.ts";
import { checkMemoryMax, withStartingMemory } from "./memory-rules.ts";
import { withOptionalArtifacts } from "./outputs-rules.ts";
import { RELATION_RULES } from "./relation-rules.ts";
import { checkReserve } from "./resource-rules.ts";
import { SANDBOX_RULES } from "./sandbox-rules.ts";
import { type SpecError, specError } from "./spec-error.ts";

/** `none` is also the default, so only whoever reads a file or flags knows that it was written. */
export const PLAIN_HAS_NETWORK = specError(
  "network",
  "none cannot be enforced by the plain driver",
  "use the process or docker driver, or remove the setting",
);

const NAME_LENGTH_MAX = 128;
const ENV_COUNT_MAX = 1_024;
const LABEL_COUNT_MAX = 64;
export const LABEL_LENGTH_MAX = 255;

/**
 * Names that nl sets itself, except for template parameters. Other variables are safe to allow,
 * because they are set only inside the sandbox.
 */
const ENV_RESERVED = /^NL_(?!PARAM_)|^__proto__$/;
const LABEL_KEY = /^[A-Za-z0-9](?:[A-Za-z0-9_./-]{0,61}[A-Za-z0-9])?$/;
/** Control characters, and the replacement character that decoders use for invalid UTF-8. */
const UNPRINTABLE = /[\p{Cc}\p{Zl}\p{Zp}\p{Cs}\uFFFD]/u;

type Rule = (spec: JobSpec) => SpecError | null;

/**
 * Validates a spec, in the client before sending and in the server before admitting. Values are
 * never clamped; the first error is returned.
 */
export function validateSpec(given: JobSpec): Result<JobSpec, SpecError> {
  const spec = withContentsPatterns(withItemsDependency(withOptionalArtifacts(given)));
  for (const rule of RULES) {
    const error = rule(spec);
    if (error !== null) return err(error);
  }
  // Streamed input cannot be replayed, so the job runs at most once.
  return ok(withStartingMemory(spec.interactive ? { ...spec, once: true } : spec));
}

const RULES: readonly Rule[] = [
  checkRedacted,
  checkName,
  checkCommand,
  checkOtherArguments,
  checkImage,
  checkDriver,
  checkEnv,
  checkLabels,
  checkFields,
  checkExitCodes,
  checkOnce,
  checkMemoryMax,
  checkHere,
  checkReserve,
  ...SANDBOX_RULES,
  ...RELATION_RULES,
  checkCarry,
  checkTotal,
];

function checkName({ name }: JobSpec): SpecError | null {
  if (name.length > NAME_LENGTH_MAX) {
    return specError("name", `is longer than ${NAME_LENGTH_MAX} characters`);
  }
  return UNPRINTABLE.test(name)
    ? specError("name", "contains a control character or invalid UTF-8")
    : null;
}

function checkCommand({ command }: JobSpec): SpecError | null {
  const [program = ""] = command;
  if (program.trim() === "") {
    return specError("command", "is empty", 'command: ["echo", "hello"], or run: echo hello');
  }
  const bytes = command.reduce((sum, word) => sum + byteLength(word) + 1, 0);
  if (bytes > COMMAND_BYTES_MAX) {
    return specError("command", `is longer than ${COMMAND_BYTES_MAX / 1024} KiB`, TOO_LARGE_HINT);
  }
  return command.every(isPassable) ? null : specError("command", UNPASSABLE);
}

function checkOtherArguments({ entrypoint, array }: JobSpec): SpecError | null {
  if (!entrypoint.every(isPassable)) return specError("entrypoint", UNPASSABLE);
  const at = array?.items.findIndex((item) => !isPassable(item)) ?? -1;
  return at < 0 ? null : specError(`array.items.${at}`, UNPASSABLE);
}

function checkImage({ image }: JobSpec): SpecError | null {
  if (image === "") return null;
  const error = imageError(image);
  return error === null ? null : specError("image", error, "for example alpine:3.20");
}

function checkDriver({ image, driver }: JobSpec): SpecError | null {
  if (image === "" || driver === "auto" || driver === "docker") return null;
  return specError("driver", `${driver} cannot run an image`, "driver: docker, or no image");
}

function checkEnv({ env }: JobSpec): SpecError | null {
  const keys = Object.keys(env);
  if (keys.length > ENV_COUNT_MAX) return tooMany("env", ENV_COUNT_MAX);
  for (const key of keys) {
    const field = `env.${key}`;
    if (!isVariableName(key)) {
      return specError(field, "is not a variable name", "1 to 128 characters without =");
    }
    if (ENV_RESERVED.test(key)) return specError(field, "is reserved", "choose another name");
    if (!isPassable(env[key] ?? "")) return specError(field, UNPASSABLE);
  }
  return null;
}

function checkLabels(spec: JobSpec): SpecError | null {
  const { labels } = withoutRestriction(spec);
  const keys = Object.keys(labels);
  if (keys.length > LABEL_COUNT_MAX) return tooMany("labels", LABEL_COUNT_MAX);
  for (const key of keys) {
    const field = `labels.${key}`;
    if (!LABEL_KEY.test(key)) {
      return specError(field, "is not a label name", "1 to 63 of letters, digits, _ . / -");
    }
    const value = labels[key] ?? "";
    if (value.length > LABEL_LENGTH_MAX) {
      return specError(field, `is longer than ${LABEL_LENGTH_MAX} characters`);
    }
    if (UNPRINTABLE.test(value)) {
      return specError(field, "contains a control character or invalid UTF-8");
    }
  }
  return null;
}

function checkExitCodes({ retries: { onExit, notOnExit } }: JobSpec): SpecError | null {
  const both = onExit.find((code) => notOnExit.includes(code));
  return both === undefined
    ? null
    : specError("retries.on_exit", `${both} is also in not_on_exit`, "keep it in one of them");
}

function checkOnce({ once, retries }: JobSpec): SpecError | null {
  if (!once || retries.count === 0) return null;
  return specError("retries", "cannot be used with once", "remove retries, or once");
}

function checkTotal(spec: JobSpec): SpecError | null {
  let bytes = byteLength(spec.name) + byteLength(spec.image);
  for (const word of spec.command) bytes += byteLength(word) + 4;
  for (const map of [spec.env, spec.labels]) {
    for (const [key, value] of Object.entries(map))
      bytes += byteLength(key) + byteLength(value) + 8;
  }
  for (const { path, content } of spec.files) bytes += byteLength(path) + content.length + 12;
  for (const { source, target } of spec.volumes)
    bytes += byteLength(source) + byteLength(target) + 8;
  for (const word of [...spec.entrypoint, ...spec.artifacts, ...spec.devices, spec.workdir]) {
    bytes += byteLength(word) + 4;
  }
  bytes += spec.stdin.length;
  // The fixed-size fields take about 100 bytes.
  return bytes + 256 > SPEC_BYTES_MAX
    ? specError("", `the spec is larger than ${SPEC_BYTES_MAX / 1024} KiB`, TOO_LARGE_HINT)
    : null;
}

const UNPASSABLE = "contains a NUL byte or invalid Unicode, which cannot be passed to a program";

/** An argument or a variable's value ends at its first NUL. */
const isPassable = (text: string): boolean => !text.includes("\0") && text.isWellFormed();

const byteLength = (text: string): number => Buffer.byteLength(text);

export const TOO_LARGE_HINT =
  "move code or data to another file, and read that with --upload or --here";

const AS_CONTENT = Buffer.from(REDACTED, "utf8").toString("base64");

/** Rejects a definition whose values were redacted because another user read it. */
function checkRedacted({ env, files, notify, stdin, upload }: JobSpec): SpecError | null {
  if (upload === REDACTED) return hidden("upload");
  if (notify.some(({ to }) => to.endsWith(REDACTED))) return hidden("notify");
  const variable = Object.keys(env).find((name) => env[name] === REDACTED);
  if (variable !== undefined) return hidden(`env.${variable}`);
  const isHidden = (content: string): boolean => content === REDACTED || content === AS_CONTENT;
  const file = files.find(({ content }) => isHidden(content));
  if (file !== undefined) return hidden(`files.${file.path}`);
  return isHidden(stdin) ? hidden("stdin") : null;
}

const hidden = (field: string): SpecError =>
  specError(
    field,
    "was hidden when this definition was read",
    "only the job's owner can read this value",
  );
