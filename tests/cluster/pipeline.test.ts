import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isMissing, processDriver } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** Runs a nightly pipeline whose scripts are in an image, with a fan-out and a webhook. */

const LIMIT_MILLIS = 180_000;
const EXAMPLE = `schedules:
  etl:
    cron: "15 2 * * *"
    parameters: [{name: region, default: eu}]
    defaults: {image: etl:3, retries: 2}
    timeout: 3h
    alert: {no_success_for: 26h, running_for: 2h}
    notify: [https://hooks.example.com/x]
    jobs:
      list:  {run: './list.sh $NL_SCHEDULED_DATE \${region}', result: {from: stdout, format: lines}}
      part:  {run: './load.sh "$NL_ARRAY_ITEM"', array: {items_from: list, max_parallel: 8}}
      stats: {run: ./stats.sh, after: part, allow_failure: true}
      merge: {run: ./merge.sh, after: part}
    finally:
      cleanup: {run: ./cleanup.sh}
`;
const IMAGE = `nl-test-etl:${process.pid}`;
const DOCKERFILE = "FROM alpine:latest\nWORKDIR /app\nCOPY *.sh ./\n";

const SCRIPTS = {
  list: 'echo "$2-$1-a"; echo "$2-$1-b"',
  load: 'echo "loaded $1"',
  stats: "exit 3",
  merge: 'echo "merged $NL_PARAM_region"',
  cleanup: 'echo "cleaned $NL_FLOW_STATE"',
};

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
const directory = lab.path("pipeline");
const notifications: string[] = [];
const webhook = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  fetch: async (request) => new Response(`${notifications.push(await request.text())}`),
});

afterAll(async () => {
  await lab.close();
  await webhook.stop(true);
});

async function nl(...words: readonly string[]): Promise<string> {
  const { stdout, stderr, code } = await cluster.nl(words, {
    cwd: directory,
    limitMillis: LIMIT_MILLIS,
  });
  expect(code, `nl ${words.join(" ")}: ${stdout}${stderr}`).toBe(0);
  return stdout;
}

describe.skipIf(isMissing("docker"))("a pipeline in an image", () => {
  beforeAll(async () => {
    mkdirSync(directory);
    for (const [name, line] of Object.entries(SCRIPTS)) {
      writeFileSync(join(directory, `${name}.sh`), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
    }
    writeFileSync(join(directory, "Dockerfile"), DOCKERFILE);
    await Bun.$`docker build -q -t ${IMAGE} ${directory}`.quiet();
    const up = ["up", "--nodes", "1", "--port-base", `${cluster.portBase}`];
    await cluster.nl(up, { env: { NL_NOTIFY_HOST: `127.0.0.1:${webhook.port}` } });
  });

  afterAll(async () => {
    await Bun.$`docker rmi --force ${IMAGE} ${IMAGE}-old`.quiet().nothrow();
  });

  test.each([
    ["in the image", `image: ${IMAGE}`],
    [
      "in an upload",
      `${runsTier("release") ? "image: alpine:latest" : `driver: ${processDriver()}`}, upload: .`,
    ],
  ])("runs with its scripts %s", async (_, defaults) => {
    const file = EXAMPLE.replace("image: etl:3", defaults).replace(
      "https://hooks.example.com",
      `http://127.0.0.1:${webhook.port}`,
    );
    writeFileSync(join(directory, "etl.yaml"), file);
    await nl("apply", "etl.yaml");

    await nl("schedule", "run", "etl", "-p", "region=us");
    await nl("flow", "wait", "etl");
    const logs = await nl("logs", "--flow", "etl");

    expect(logs.match(/loaded us-\d{4}-\d\d-\d\d-[ab]/g)).toHaveLength(2);
    expect(logs).toMatch(/loaded us.*merged us.*cleaned completed/s);
    expect(notifications).toEqual([]);
  });

  test("reports that a rebuilt image and a changed upload preceded a failure", async () => {
    const notify = `http://127.0.0.1:${webhook.port}`;
    const jobs = { check: { run: "sh merge.sh", image: IMAGE, upload: ".", notify } };
    writeFileSync(lab.path("pipeline", "check.json"), JSON.stringify({ name: "checks", jobs }));
    await nl("flow", "run", "--wait", "check.json");
    writeFileSync(join(directory, "merge.sh"), "exit 1\n");
    // The second tag lets `afterAll` remove the first image.
    await Bun.$`docker tag ${IMAGE} ${IMAGE}-old`.quiet();
    await Bun.$`docker build -q -t ${IMAGE} ${directory}`.quiet();

    await nl("flow", "run", "check.json");
    const message = await until("a message arrives", () => notifications[0] ?? null);

    expect(message).toContain("changed since the last success: 1 uploaded file, image digest");
    expect(message).not.toContain("merge.sh");
    const changes = /of check \(.*\):\n- 1 uploaded file: merge.sh\n- image digest\n$/;
    expect(await nl("flow", "show", "checks")).toMatch(changes);
    expect(await nl("history", "checks")).toMatch(changes);
  });
});
