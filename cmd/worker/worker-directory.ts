import { dirname, join, resolve } from "node:path";
import { machineName } from "../agent/service-unit.ts";
import { valueFlag } from "../cli/command.ts";
import { shellWord } from "../cli/program-name.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { joinedDirectory, withoutLinks } from "../data-root/data-root.ts";

export const WORKER_DIR_ARG = valueFlag(
  "DIR",
  "Data directory of the worker (default: in ~/.local/share/nl)",
);

/** It is named after the machine, because a workstation and a server may share a home directory. */
export function defaultWorkerDirectory(env: World["env"]): string {
  const name = `worker-${Bun.hash.crc32(machineName()).toString(16)}`;
  return withoutLinks(join(dirname(joinedDirectory(env)), name));
}

export function workerDirectory({ invocation, world }: CommandContext): string {
  const given = invocation.text("dir");
  return given === null ? defaultWorkerDirectory(world.env) : withoutLinks(resolve(given));
}

/** The command that starts or stops the worker in a directory. */
export function workerCommand(verb: "up" | "down", directory: string, env: World["env"]): string {
  const isDefault = directory === defaultWorkerDirectory(env);
  return `nl worker ${verb}${isDefault ? "" : ` --dir ${shellWord(directory)}`}`;
}
