import { lstatSync, mkdirSync, readlinkSync, rmSync, symlinkSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { selfProgram } from "../cli/process/self-command.ts";
import { SLURM_COMMANDS, shellWord } from "../cli/program-name.ts";

export const slurmLink = command({
  name: "link",
  summary: "Create sbatch, squeue and other commands of Slurm as links to nl",
  operation: "local",
  examples: ["nl slurm link ~/.local/bin"],
  positionals: { name: "DIR", min: 1, max: 1 },
  ignoresContext: true,
  async run(args, world) {
    const directory = resolve(firstArgument(args));
    const searched = (world.env["PATH"] ?? "").split(":").map((one) => resolve(one));
    const slurm = searched.map((one) => join(one, "sbatch")).find(isAnotherProgram);
    if (slurm !== undefined) {
      const hint = "remove it from PATH, or use nl submit -f SCRIPT --here";
      throw nlFailure("refused", `another sbatch is on the PATH: ${slurm}`, hint);
    }
    const all = SLURM_COMMANDS.map((name) => join(directory, name));
    // Some users have written their own, and the other commands do not depend on them.
    const links = all.filter(
      (link) => !/\/(?:sinfo|scontrol)$/.test(link) || !isAnotherProgram(link),
    );
    const taken = links.find(isAnotherProgram);
    if (taken !== undefined) {
      throw nlFailure(
        "refused",
        `${taken} exists and is not a link to nl`,
        "use another directory",
      );
    }
    mkdirSync(directory, { recursive: true });
    for (const link of links) {
      rmSync(link, { force: true });
      symlinkSync(selfProgram(), link);
      world.out(`${link}\n`);
    }
    if (!searched.includes(directory)) world.err(`add ${directory} to PATH to use them\n`);
    world.err(`to remove them: rm ${links.map(shellWord).join(" ")}\n`);
  },
});

/** A link to an nl that has since moved counts as nl's. */
function isAnotherProgram(path: string): boolean {
  try {
    if (!lstatSync(path).isSymbolicLink()) return true;
    const target = readlinkSync(path);
    return target !== selfProgram() && !/^nl(?:-|$)/.test(basename(target));
  } catch {
    return false; // Missing, or in a directory that cannot be searched.
  }
}
