import { existsSync } from "node:fs";
import { join } from "node:path";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { type Manager, quoted, unitDirectory, workerUnitName } from "../agent/service-unit.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { runTool } from "../cli/process/run-tool.ts";
import type { World } from "../cli/world.ts";
import { unitMachine } from "../cluster/add/installation.ts";

/** The unit of `nl service install`, `nl cluster add`, `nl worker up` or the Debian package. */
export type InstalledUnit = { readonly manager: Manager; readonly name: string };

const PACKAGE_UNITS = "/lib/systemd/system";

/** The unit that runs the agent of this directory. Null also if systemd is not running. */
export function installedUnit(directory: string, env: World["env"]): InstalledUnit | null {
  if (!existsSync("/run/systemd/system")) return null;
  const machine = unitMachine(directory);
  const candidates: readonly InstalledUnit[] = [
    { manager: "user", name: `nl-${machine}.service` },
    { manager: "user", name: workerUnitName(machine, directory) },
    { manager: "user", name: "nl.service" },
    { manager: "system", name: "nl.service" },
  ];
  const words = ` agent --dir ${quoted(directory)} `;
  return (
    candidates.find((unit) => unitText(unit, env).replaceAll("\n", " ").includes(words)) ?? null
  );
}

/** Also true between a crash and the restart. */
export function isUnitActive({ manager, name }: InstalledUnit, env: World["env"]): boolean {
  if (runTool(["systemctl", `--${manager}`, "is-active", name], env).ok) return true;
  const state = runTool(["systemctl", `--${manager}`, "show", "--property=ActiveState", name], env);
  return state.ok && state.value.trim() === "ActiveState=activating";
}

export function controlUnit(unit: InstalledUnit, verb: "start" | "stop", env: World["env"]): void {
  const { manager, name } = unit;
  const done = runTool(["systemctl", `--${manager}`, verb, name], env);
  if (done.ok) return;
  const needsRoot = manager === "system" && process.getuid?.() !== 0;
  const hint = needsRoot ? "run this as root" : `see: ${journalCommand(unit)}`;
  throw nlFailure("refused", `cannot ${verb} ${name}: ${done.error}`, hint);
}

export const journalCommand = ({ manager, name }: InstalledUnit): string =>
  `journalctl --${manager} --unit ${name}`;

/** A unit in /etc hides that of the package. */
function unitText({ manager, name }: InstalledUnit, env: World["env"]): string {
  const own = tryReadFile(join(unitDirectory(manager, env), name));
  return own ?? (manager === "system" ? tryReadFile(join(PACKAGE_UNITS, name)) : null) ?? "";
}
