import type { CheckName, FieldCheck } from "./checks.ts";
import type { Fields } from "./document-error.ts";

/**
 * Commands that can hide work or a failure. `job` includes its defaults. `outer` is its schedule or
 * flow, or else the job itself.
 */
export function commandLints(job: Fields, outer: Fields): FieldCheck[] {
  const field = job["run"] === undefined ? "command" : "run";
  const script = [job[field] ?? []].flat().join(" ").replaceAll("\\\n", " ").trim();
  const commands = script.split(/[\n;|&]/);
  const lints: FieldCheck[] = [];
  const warn = (name: CheckName, sentence: string) => lints.push({ name, path: [field], sentence });
  // A timeout stops only Docker's client.
  const verb = commands.map(unlimitedVerb).find(Boolean);
  if ((job["timeout"] || outer["timeout"]) && verb !== undefined) {
    const target = verb === "run" ? "IMAGE" : "CONTAINER";
    warn(
      "docker-timeout",
      "after the timeout, the command can continue in its container, and a retry or the next run " +
        `can overlap it; limit it there too: docker ${verb} ${target} timeout SECONDS COMMAND`,
    );
  }
  if (isSetsidWithoutWait(commands.at(-1) ?? ""))
    warn(
      "detached-command",
      "setsid can exit with 0 although its command fails; use setsid --wait",
    );
  return lints;
}

/** setsid(1) forks if it leads a process group, as the last command of a job can. */
function isSetsidWithoutWait(command: string): boolean {
  const options = /^\s*(?:\S+ -\w*c )?(?:exec )?(?:\S*\/)?setsid((?: +-\S+)*) /.exec(command)?.[1];
  return options !== undefined && !options.includes("w");
}

/** The verb with which the command starts work in a container, unless it limits that work. */
function unlimitedVerb(command: string): string | undefined {
  const words = command.split(/[\s"'(]+/);
  const client = words.findIndex((word) => /(?:^|\/)(?:docker|podman)(?:-compose)?$/.test(word));
  const rest = client < 0 ? [] : words.slice(client);
  if (rest.includes("timeout")) return undefined;
  return rest.find((word) => word === "exec" || word === "run");
}
