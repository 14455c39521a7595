import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { tryParseJson } from "../../lib/text/try-parse-json.ts";
import { tryReadFile } from "../../storage/small-files/try-read-file.ts";
import { bootId } from "../lease/boot-clock.ts";

const NAME = "task-host.pid";

/** Records the host's pid once it serves. The start time guards against pid reuse. */
export function writeHostFile(directory: string): void {
  const record = { pid: process.pid, startedTicks: startedTicks("self"), bootId: bootId() };
  writeFileSync(join(directory, NAME), `${JSON.stringify(record)}\n`, { mode: 0o600 });
}

/** Null if the recorded host has exited, or none is recorded. */
export function servingHostPid(directory: string): number | null {
  const record: Record<string, unknown> = Object(
    tryParseJson(tryReadFile(join(directory, NAME)) ?? ""),
  );
  const { pid, startedTicks: ticks, bootId: boot = bootId() } = record;
  return typeof pid === "number" && boot === bootId() && ticks === startedTicks(pid) ? pid : null;
}

export const removeHostFile = (directory: string): void =>
  rmSync(join(directory, NAME), { force: true });

function startedTicks(pid: number | "self"): string | undefined {
  const stat = tryReadFile(`/proc/${pid}/stat`, "latin1") ?? "";
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19];
}
