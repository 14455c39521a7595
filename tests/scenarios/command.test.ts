import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** The output and exit code of `bun run scenarios FILE`. */

const blocksFor = (role: string) => [
  { cmd: "add-nodes 1 voters=(1) index=3" },
  { cmd: "campaign 1" },
  { cmd: "stabilize", soft: { "1": { lead: 1, role } } },
];

test("one line for each scenario; a value that is not met fails it, and the whole", () => {
  const directory = mkdtempSync(join(tmpdir(), "nl-scenarios-"));
  const path = join(directory, "some.json");
  const run = (scenarios: Record<string, unknown>) => {
    writeFileSync(path, JSON.stringify(scenarios));
    const script = join(import.meta.dir, "../../scripts/scenarios.ts");
    const { exitCode, stdout } = Bun.spawnSync([process.execPath, script, path]);
    return { exitCode, lines: stdout.toString().split("\n") };
  };
  const right = { blocks: blocksFor("StateLeader") };
  const wrong = { blocks: blocksFor("StateFollower") };

  const passed = run({ right });
  const failed = run({ right, wrong });
  rmSync(directory, { recursive: true });

  expect(passed.exitCode).toBe(0);
  expect(passed.lines.slice(0, 2)).toEqual(["pass right (3 commands)", "1 passed, 0 failed"]);
  expect(failed.exitCode).toBe(1);
  expect(failed.lines).toContain("FAIL wrong (3 commands)");
  expect(failed.lines).toContain("1 passed, 1 failed");
});
