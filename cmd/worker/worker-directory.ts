import { existsSync, readdirSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { machineName } from "../agent/service-unit.ts";
import { type Args, valueFlag } from "../cli/args.ts";
import { shellWord } from "../cli/program-name.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { SIGNS_OF_THIS_MACHINE } from "../cluster/add/installation.ts";
import { joinedDirectory, withoutLinks } from "../data-root/data-root.ts";

export const WORKER_DIR_ARG = valueFlag(
  "DIR",
  "Data directory of the worker (default: in ~/.local/share/nl)",
);

/**
 * It is named after the machine's id, because a workstation and a server may share a home directory.
 * It keeps its name if the id changes.
 */
export function defaultWorkerDirectory(env: World["env"]): string {
  const parent = withoutLinks(dirname(joinedDirectory(env)));
  const named = join(parent, `worker-${Bun.hash.crc32(machineName()).toString(16)}`);
  if (existsSync(named)) return withoutLinks(named);
  const others = (orNull(() => readdirSync(parent)) ?? [])
    .filter((name) => /^worker-[0-9a-f]+$/.test(name))
    .sort()
    .map((name) => withoutLinks(join(parent, name)));
  return SIGNS_OF_THIS_MACHINE.flatMap((holds) => others.filter(holds))[0] ?? named;
}

export function workerDirectory({
  args,
  world,
}: CommandContext<Args<{ dir: typeof WORKER_DIR_ARG }>>): string {
  const given = args.dir;
  return given === undefined ? defaultWorkerDirectory(world.env) : withoutLinks(resolve(given));
}

/** The command that starts or stops the worker in a directory. */
export function workerCommand(verb: "up" | "down", directory: string, env: World["env"]): string {
  const isDefault = directory === defaultWorkerDirectory(env);
  return `nl worker ${verb}${isDefault ? "" : ` --dir ${shellWord(directory)}`}`;
}
