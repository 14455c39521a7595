import { UsageError } from "../cli/usage-error.ts";
import { parseCount } from "../jobs/submit/batch/task-counts.ts";
import type { SlurmRun } from "./run-slurm-command.ts";
import { splitList, unsupported } from "./slurm-options.ts";

const HOSTS_MAX = 65_536;

/** Prints the names in a list of hosts, one on each line. */
export const scontrol: SlurmRun = async (words, { world }) => {
  const list = readHostList(words) ?? world.env["SLURM_JOB_NODELIST"];
  if (!list) throw new UsageError("the list of hosts is empty", "name one, or run this in a job");
  if (words.length > 3) throw unsupported(`the argument ${words[3]}`, "join hosts with commas");
  const hosts = splitList(list).flatMap(expandRanges);
  // One node stands for all that the job counts, so a loop over its hosts does the whole work.
  const nodes = parseCount(world.env["SLURM_JOB_NUM_NODES"] ?? "") ?? 1;
  const isOwnNode = hosts.length === 1 && list === world.env["SLURM_JOB_NODELIST"];
  const lines = hosts.map((host) => `${host}\n`).join("");
  world.out(isOwnNode ? lines.repeat(nodes) : lines);
  return 0;
};

/** The argument of `show hostnames`. Throws for any other command. */
export function readHostList(words: readonly string[]): string | undefined {
  const [verb, entity = "", list] = words;
  if (verb === "show" && /^hostnames?$/i.test(entity)) return list;
  throw unsupported(["scontrol", ...words].join(" "), "only scontrol show hostnames is available");
}

/** `a[08-09,3]` is a08, a09 and a3. */
function expandRanges(pattern: string): readonly string[] {
  if (!/[[\]]/.test(pattern)) return [pattern];
  const [, prefix, ranges = "", rest = ""] = /^([^[\]]*)\[(.*?)\](.*)$/.exec(pattern) ?? [];
  const suffixes = expandRanges(rest);
  let total = 0;
  return ranges.split(",").flatMap((range) => {
    const [, first = "", last = first] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(range) ?? [];
    const length = Number(last) - Number(first) + 1;
    total += length * suffixes.length;
    if (first === "" || length < 1 || total > HOSTS_MAX) {
      throw new UsageError(
        `${pattern} is not a list of at most ${HOSTS_MAX} hosts`,
        "write it like n[1-4,7]",
      );
    }
    const numbers = Array.from({ length }, (_, at) =>
      `${Number(first) + at}`.padStart(first.length, "0"),
    );
    return numbers.flatMap((number) => suffixes.map((suffix) => `${prefix}${number}${suffix}`));
  });
}
