import { readdirSync, readFileSync } from "node:fs";

/** The command lines of all processes on this machine, with arguments separated by spaces. */
export function commandLines(): readonly string[] {
  const lines: string[] = [];
  for (const name of readdirSync("/proc")) {
    if (!/^\d+$/.test(name)) continue;
    try {
      lines.push(readFileSync(`/proc/${name}/cmdline`, "utf8").replaceAll("\0", " ").trim());
    } catch {
      // The process has exited meanwhile.
    }
  }
  return lines;
}
