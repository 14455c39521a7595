import { UsageError } from "../cli/usage-error.ts";
import { parseCount } from "../jobs/submit/batch/task-counts.ts";
import { expandHosts } from "./host-list.ts";
import type { SlurmRun } from "./run-slurm-command.ts";
import { unsupported } from "./slurm-options.ts";

/** Prints the names in a list of hosts, one on each line. */
export const scontrol: SlurmRun = async (words, { world }) => {
  const list = readHostList(words) ?? world.env["SLURM_JOB_NODELIST"];
  if (!list) throw new UsageError("the list of hosts is empty", "name one, or run this in a job");
  if (words.length > 3) throw unsupported(`the argument ${words[3]}`, "join hosts with commas");
  const hosts = expandHosts(list);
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
