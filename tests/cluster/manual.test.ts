import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { REFERENCE } from "../../cmd/help/topics.ts";
import { run } from "../../cmd/jobs/run.ts";
import { submit } from "../../cmd/jobs/submit.ts";
import { map } from "../../cmd/map/map.ts";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import {
  MANUAL,
  runPage,
  runSteps,
  SEQUELS,
  shellEnv,
  stepsIn,
  stepsOf,
} from "./harness/manual-page.ts";

/** Runs the examples of each reference page in a shell, against a real cluster. See cmd/help/README.md. */

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
afterAll(() => lab.close());

/** These pages change their cluster, so each has a test of its own, as the guide does. */
const OTHERS = ["runbook", "projects", ...SEQUELS];
const pages = [...REFERENCE.keys()]
  .filter((name) => !OTHERS.includes(name))
  .map((name) => `${name}.md`)
  .sort();

const EXAMPLE_FILES = {
  "src/a": "",
  "a.csv": "",
  "samples.csv": "sample,reads\ns1,a.csv\n",
  "config.json": "{}",
  "query.sql": "",
  "job.yaml": "run: date",
  "jobs.jsonl": '{"run": "date"}',
};
/** Another program, an existing object, or time. */
const NEEDS_MORE = /make test|flac|generate-jobs|--secret|--attach|--type|sleep/;

let env: Readonly<Record<string, string>>;

describe.skipIf(isMissing("sandbox"))("the manual", () => {
  beforeAll(async () => {
    env = shellEnv(lab, cluster);
    // A container costs far more CPU time than a process sandbox.
    await cluster.up("--driver", runsTier("release") ? "auto" : "process");
  });

  for (const page of pages) {
    const commands = stepsOf(join(MANUAL, page)).map(({ command }) => command);
    const tools = (["curl"] as const).filter((tool) => commands.join().includes(tool));
    test.skipIf(isMissing(...tools))(
      `${page}: every command succeeds and prints what the page shows`,
      async () => void (await runPage(page, { lab, env })),
    );
  }

  test("the examples of the commands that run jobs succeed, given the files that they name", async () => {
    const examples = [run, map, submit]
      .flatMap(({ strict }) => strict.examples)
      .filter((example) => !NEEDS_MORE.test(example));

    const failures = await Promise.all(
      examples.map(async (example, at) => {
        const cwd = lab.path(`example-${at}`);
        for (const [name, text] of Object.entries(EXAMPLE_FILES)) {
          mkdirSync(dirname(join(cwd, name)), { recursive: true });
          writeFileSync(join(cwd, name), text);
        }
        const shell = Bun.spawn(["sh", "-c", `exec 2>&1; ${example}`], {
          cwd,
          env,
          stdin: "ignore",
        });
        const output = await shell.stdout.text();
        return (await shell.exited) === 0 ? [] : `${example}: ${output}`;
      }),
    );

    expect(examples.length).toBeGreaterThan(10);
    expect(failures.flat()).toEqual([]);
  });

  // It kills a node, so it comes last.
  test("the examples of the README run unchanged on a machine in UTC", async () => {
    const readme = readFileSync(join(MANUAL, "../../README.md"), "utf8");
    const [examples = ""] = /^## Examples$.*?^## /ms.exec(readme) ?? [];
    const steps = stepsIn(examples).filter(({ user }) => !user);
    const cwd = lab.path("readme");
    mkdirSync(cwd);
    writeFileSync(join(cwd, "a.csv"), "");
    writeFileSync(join(cwd, "tidy.sh"), "#!/bin/sh\n", { mode: 0o755 });

    const output = await runSteps(steps, { cwd, env: { ...env, TZ: "UTC" } });

    expect(output).toContain("nl user invite");
  });
});
