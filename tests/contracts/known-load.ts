import { expect } from "bun:test";
import type { Ran } from "./driver-lab.ts";

const HELD_BYTES = 200 * 1024 * 1024;

/** Spins for 100 clock ticks of CPU time. `ulimit -t` samples, and fires early on a loaded machine. */
const SPIN = `while read -r _ _ _ _ _ _ _ _ _ _ _ _ _ user system _ </proc/self/stat &&
  [ $((user + system)) -lt 100 ]; do :; done`;

/**
 * Holds 200 MiB for two seconds, because `dd` blocks on the pipe with its buffer filled. Burns one
 * second of CPU at the very end, where sampling loses the most. Then prints its own CPU time, which
 * also includes filling the buffer.
 */
export const KNOWN_LOAD = `
dd if=/dev/zero bs=${HELD_BYTES} count=1 2>/dev/null | {
  head -c 1 >/dev/null; sleep 1; sh -c '${SPIN}'; :; } 2>/dev/null
times`;

/**
 * Both measurements of a run of `KNOWN_LOAD` are within 20 %. `setupMillis` is the CPU time of
 * building the sandbox, which counts for the task, but which its shell cannot see.
 */
export function expectKnownLoad({ exit, stdout }: Ran, setupMillis: number): void {
  const times = [...stdout.matchAll(/(\d+)m ?([\d.]+)s/g)];
  const cpuMillis = times.reduce((sum, [, m, s]) => sum + Number(m) * 60_000 + Number(s) * 1000, 0);
  expect(cpuMillis).toBeGreaterThan(800);
  expect(exit.cpuTimeMillis).toBeGreaterThan(cpuMillis * 0.8);
  expect(exit.cpuTimeMillis).toBeLessThan(cpuMillis * 1.2 + setupMillis);
  expect(Math.abs(exit.peakMemoryBytes / HELD_BYTES - 1)).toBeLessThan(0.2);
}
