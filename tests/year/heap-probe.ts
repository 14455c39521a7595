import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { send } from "../cluster/harness/processes.ts";
import { until } from "../cluster/harness/until.ts";

type HeapType = { readonly name: string; readonly count: number; readonly bytes: number };

type Heap = {
  /** Live after a collection. A leak shows in them long before it does in the resident memory. */
  readonly bytes: number;
  /** The part of `bytes` that objects hold outside the collected heap, such as buffers and code. */
  readonly externalBytes: number;
  /** Largest first. */
  readonly types: readonly HeapType[];
};

/**
 * The source of a module that makes a process answer `measureHeap` in `directory`. A snapshot has
 * four numbers for each object: its id, size, type and flags.
 */
export const heapModule = (directory: string): string => `
  function heapTypes() {
    const { nodes, nodeClassNames } = Bun.generateHeapSnapshot();
    const types = nodeClassNames.map((name) => ({ name, count: 0, bytes: 0 }));
    for (let at = 0; at < nodes.length; at += 4) {
      types[nodes[at + 2]].count += 1;
      types[nodes[at + 2]].bytes += nodes[at + 1];
    }
    return types.sort((a, b) => b.bytes - a.bytes);
  }
  process.on("SIGUSR2", () => {
    const { readFileSync, writeFileSync } = require("node:fs");
    const file = ${JSON.stringify(join(directory, "heap-"))} + process.pid;
    Bun.gc(true);
    const { heapSize: bytes, extraMemorySize: externalBytes } = require("bun:jsc").heapStats();
    const types = readFileSync(file + ".request", "utf8") === "types" ? heapTypes() : [];
    writeFileSync(file, JSON.stringify({ bytes, externalBytes, types }) + "\\n");
  });
`;

/** Listing the types pauses a test build's process, and raises its resident memory. */
export async function measureHeap(
  directory: string,
  pid: number,
  detail: "size" | "types",
): Promise<Heap> {
  const file = join(directory, `heap-${pid}`);
  writeFileSync(`${file}.request`, detail);
  send(pid, "SIGUSR2");
  const text = await until(`${pid} reports its heap`, () => {
    const written = readFileSync(file, "utf8");
    return written.endsWith("\n") && written;
  });
  rmSync(file);
  return JSON.parse(text) as Heap;
}
