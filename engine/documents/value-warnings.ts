import type { Fields } from "./document-error.ts";
import { mapping } from "./flows/each-job.ts";
import type { Warning, WarningName } from "./warnings.ts";

/** A valid field that probably does not do what its author expects. */
export type FieldWarning = Warning & { readonly field: readonly string[] };

const HOME = /(?<=^|[:=])~(?=[/:]|$)/;
/** Not `pa$word`. */
const VARIABLE = /\$\{(\w+)\}|\$([A-Z_][A-Z0-9_]*)\b|(?<!\w)\$([a-z]\w*)/g;

/** The warnings about one job or schedule of a file. `parameters` are the names that it may use. */
export function valueWarnings(job: Fields, parameters: ReadonlySet<string>): FieldWarning[] {
  const { approve, result, notify } = job;
  const warnings = unexpandedWarnings(job, parameters);
  const warn = (name: WarningName, field: string, sentence: string) =>
    warnings.push({ name, field: [field], sentence });
  if (notify === null || (Array.isArray(notify) && notify.length === 0)) {
    warn(
      "empty-notify",
      "notify",
      "an empty list does not turn off default receivers; for that, write none",
    );
  }
  const has = (...fields: readonly string[]): boolean => fields.some((field) => field in job);
  if (approve && result && !has("run", "command", "type")) {
    warn(
      "approval-result",
      "result",
      "an approval without a command has no result, so the step will fail",
    );
  }
  const isDeliveredOnly = has("webhook") && !has("cron", "every", "at", "needs");
  if (isDeliveredOnly && /queue|skip|replace/.test(String(job["overlap"]))) {
    warn(
      "ignored-overlap",
      "overlap",
      "deliveries ignore it; to run them in turn, use one job with concurrency",
    );
  }
  return warnings;
}

/** Text that a shell would expand, in fields that no shell reads. */
function unexpandedWarnings(job: Fields, parameters: ReadonlySet<string>): FieldWarning[] {
  const { env, approve, result, artifacts, command } = job;
  const warnings = variableWarnings(mapping(env), parameters);
  const warn = (sentence: string, field: string) =>
    warnings.push({ name: "unexpanded-text", field: [field], sentence });
  const inQuestion = variableIn(String(approve), parameters);
  if (inQuestion !== undefined)
    warn(`${inQuestion} stays text; only parameters are filled in`, "approve");
  const inPattern = variableIn(String(artifacts), parameters);
  if (inPattern !== undefined)
    warn(
      `${inPattern} stays text, because no shell reads this field; write * instead`,
      "artifacts",
    );
  for (const [field, paths] of Object.entries({ result, artifacts, command })) {
    if (![paths].flat().some((path) => /^~(?:\/|$)/.test(String(path)))) continue;
    warn("~ stays text, because no shell reads this field; write the whole path", field);
  }
  return warnings;
}

/**
 * Commands that can hide work or a failure. `job` includes its defaults. `outer` is its schedule or
 * flow, or else the job itself.
 */
export function commandWarnings(job: Fields, outer: Fields): FieldWarning[] {
  const field = job["run"] === undefined ? "command" : "run";
  const script = [job[field] ?? []].flat().join(" ").replaceAll("\\\n", " ").trim();
  const commands = script.split(/[\n;|&]/);
  const warnings: FieldWarning[] = [];
  const warn = (name: WarningName, sentence: string) =>
    warnings.push({ name, field: [field], sentence });
  // A timeout stops only Docker's client.
  if ((job["timeout"] || outer["timeout"]) && commands.some(isUnlimitedInContainer)) {
    warn(
      "docker-timeout",
      "after the timeout, the command can continue in its container, and a retry or the next run " +
        "can overlap it; limit it there too: docker exec CONTAINER timeout SECONDS COMMAND",
    );
  }
  if (isSetsidWithoutWait(commands.at(-1) ?? ""))
    warn(
      "detached-command",
      "setsid can exit with 0 although its command fails; use setsid --wait",
    );
  return warnings;
}

/** setsid(1) forks if it leads a process group, as the last command of a job can. */
function isSetsidWithoutWait(command: string): boolean {
  const options = /^\s*(?:\S+ -\w*c )?(?:exec )?(?:\S*\/)?setsid((?: +-\S+)*) /.exec(command)?.[1];
  return options !== undefined && !options.includes("w");
}

function isUnlimitedInContainer(command: string): boolean {
  const words = command.split(/[\s"'(]+/);
  const client = words.findIndex((word) => /(?:^|\/)(?:docker|podman)(?:-compose)?$/.test(word));
  const rest = client < 0 ? [] : words.slice(client);
  return (rest.includes("exec") || rest.includes("run")) && !rest.includes("timeout");
}

function variableWarnings(env: Fields, parameters: ReadonlySet<string>): FieldWarning[] {
  return Object.entries(env).flatMap(([name, value]) => {
    const found = HOME.exec(String(value))?.[0] ?? variableIn(String(value), parameters);
    // A template has set the reserved names.
    if (found === undefined || name.startsWith("NL_")) return [];
    const sentence = `${found} stays text; write the value itself, or export ${name} in run`;
    return { name: "unexpanded-text", field: ["env", name], sentence };
  });
}

/** A name in lower case is not quoted, because it may be part of a password. */
function variableIn(text: string, parameters: ReadonlySet<string>): string | undefined {
  const [found] =
    text.matchAll(VARIABLE).find(([, ...names]) => !parameters.has(names.join(""))) ?? [];
  return found && (/[a-z]/.test(found) ? "a name after $" : found);
}
