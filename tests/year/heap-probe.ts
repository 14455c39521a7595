import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { send } from "../cluster/harness/processes.ts";
import { until } from "../cluster/harness/until.ts";

/** The source of a module that makes a process answer `measureHeap` in `directory`. */
export const heapModule = (directory: string): string => `
  process.on("SIGUSR2", () => {
    Bun.gc(true);
    const { heapSize } = require("bun:jsc").heapStats();
    Bun.write(${JSON.stringify(join(directory, "heap-"))} + process.pid, heapSize + "\\n");
  });
`;

/** The live bytes of a test build's heap. A leak shows in them long before it does in the RSS. */
export async function measureHeap(directory: string, pid: number): Promise<number> {
  const file = join(directory, `heap-${pid}`);
  send(pid, "SIGUSR2");
  const text = await until(`${pid} reports its heap`, () => {
    const written = readFileSync(file, "utf8");
    return written.endsWith("\n") && written;
  });
  rmSync(file);
  return Number(text);
}
