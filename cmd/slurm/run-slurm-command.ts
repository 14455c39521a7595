import type { Args } from "../cli/args.ts";
import { requireUtf8Arguments } from "../cli/input/invalid-utf8.ts";
import type { SlurmCommand } from "../cli/program-name.ts";
import { VERSION } from "../cli/version.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { inContext } from "../connection/contexts.ts";

/** `context.args` has only what selects the cluster. */
export type SlurmRun = (words: readonly string[], context: CommandContext) => Promise<number>;

const COMMANDS: Readonly<Record<SlurmCommand, () => Promise<SlurmRun>>> = {
  sbatch: async () => (await import("./sbatch.ts")).sbatch,
  squeue: async () => (await import("./squeue.ts")).squeue,
  sacct: async () => (await import("./sacct.ts")).sacct,
  scancel: async () => (await import("./scancel.ts")).scancel,
  scontrol: async () => (await import("./scontrol.ts")).scontrol,
  sinfo: async () => (await import("./sinfo.ts")).sinfo,
  srun: async () => (await import("./srun.ts")).srun,
};

export async function runSlurmCommand(
  name: SlurmCommand,
  words: readonly string[],
  world: World,
): Promise<number> {
  if (words.length === 1 && /^(?:--help|--usage|--version|-V)$/.test(words[0] ?? "")) {
    world.out(`${name} of nl ${VERSION}, not of Slurm; for its options: nl help slurm\n`);
    return 0;
  }
  requireUtf8Arguments(words);
  const empty: Args = { positionals: [], jobCommand: [] };
  const args = name === "srun" || name === "scontrol" ? empty : inContext(empty, world.env);
  return (await COMMANDS[name]())(words, { args, world });
}
