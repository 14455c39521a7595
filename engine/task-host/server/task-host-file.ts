import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { bootId } from "../lease/boot-clock.ts";

const NAME = "task-host.pid";

/** Records the host's pid for `nl down`. The start time guards against pid reuse. */
export function writeHostFile(directory: string): void {
  const stat = readFileSync("/proc/self/stat", "latin1");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const record = { pid: process.pid, startedTicks: fields[19] ?? "", bootId: bootId() };
  writeFileSync(join(directory, NAME), `${JSON.stringify(record)}\n`, { mode: 0o600 });
}

export const removeHostFile = (directory: string): void =>
  rmSync(join(directory, NAME), { force: true });
