import { join } from "node:path";
import { isolatedCommand } from "../cluster/harness/network.ts";
import type { FaultRun } from "./run-faults.ts";
import type { SoakRun } from "./run-soak.ts";

export type Run = FaultRun | SoakRun;

/** The length of the fault lanes. With setup and recovery, a seed takes about twice as long. */
export const FAULT_SECONDS = 42;

/**
 * Performs a run in a process of its own, and returns whether it passed. `run.program` must be in a
 * lab, whose janitor then ends the run if this process dies.
 */
export async function launch(run: Run, print: (text: string) => void): Promise<boolean> {
  const script = join(import.meta.dir, "hub.ts");
  // Without the variables for a proxy, which does not lead into the test's network.
  const env = Object.entries(process.env).filter(([name]) => !/_proxy$/i.test(name));
  const hub = Bun.spawn(isolatedCommand(process.execPath, script, JSON.stringify(run)), {
    env: Object.fromEntries(env),
    stdio: ["ignore", "pipe", "pipe"],
  });
  const forward = async (stream: ReadableStream<Uint8Array>): Promise<void> => {
    for await (const chunk of stream) print(Buffer.from(chunk).toString());
  };
  // The hub's janitor shares its standard error, which therefore ends after the cleanup.
  await Promise.all([forward(hub.stdout), forward(hub.stderr)]);
  return (await hub.exited) === 0;
}
