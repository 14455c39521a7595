import { expect, test } from "bun:test";
import { join } from "node:path";
import { isMissing } from "../support/requirements.ts";

const cwd = join(import.meta.dir, "../../scripts/monitoring");

test.skipIf(isMissing("prometheus"))(
  "the alert rules fire for their outages, and only then",
  () => {
    const command = ["promtool", "test", "rules", "alerts.test.yml"];

    const { stdout, stderr } = Bun.spawnSync(command, { cwd });

    expect(`${stdout}${stderr}`).toContain("SUCCESS");
  },
);

test("every alert rule has an outage in the rule tests", async () => {
  const rules = await Bun.file(join(cwd, "alerts.yml")).text();
  const tests = await Bun.file(join(cwd, "alerts.test.yml")).text();

  const names = [...rules.matchAll(/- alert: (\w+)/g)].map(([, name]) => `"${name}"`);

  expect(names.length).toBeGreaterThan(10);
  expect(names.filter((name) => !tests.includes(name))).toEqual([]);
});
