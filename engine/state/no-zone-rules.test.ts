import { expect, test } from "bun:test";
import { join } from "node:path";

/** The code that a module can reach, without what it only shares files with. */
async function reachableCode(path: string): Promise<string> {
  const { outputs } = await Bun.build({
    entrypoints: [join(import.meta.dir, path)],
    target: "bun",
  });
  return (await Promise.all(outputs.map((output) => output.text()))).join("");
}

const ZONE_READERS = /\b(?:zoneOffset|runtimeOffset|zoneRules|DateTimeFormat|toLocale\w*String)\(/;

test("applying the log cannot reach the time zone rules, which differ between servers", async () => {
  expect(ZONE_READERS.exec(await reachableCode("apply.ts"))?.[0]).toBeUndefined();
  expect(await reachableCode("../schedules/state/runs/recorded-time.ts")).toMatch(ZONE_READERS);
});
