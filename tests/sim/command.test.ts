import { expect, test } from "bun:test";
import { join } from "node:path";

const script = join(import.meta.dir, "..", "..", "scripts", "sim.ts");

test.each([
  [["--seeds", "many"], '--seeds must be an integer of at least 1, not "many"'],
  [["--seeds", "0"], '--seeds must be an integer of at least 1, not "0"'],
  [["7", "--without", "rain"], "--without: unknown fault rain"],
  [["--sedes", "5"], "Unknown option '--sedes'"],
])("with the arguments %j the simulator runs nothing and fails", (words, sentence) => {
  const { exitCode, stderr } = Bun.spawnSync([process.execPath, script, ...words]);

  expect(stderr.toString()).toStartWith(`error: ${sentence}`);
  expect(exitCode).toBe(2);
});
