import { afterEach, beforeEach, expect, test } from "bun:test";
import Dockerode from "dockerode";
import { specWith } from "../../../state/testing/test-cluster.ts";
import { FailedPulls } from "./failed-pulls.ts";
import { prepareImage } from "./image.ts";

/** A daemon that has no image, and whose registry rejects every pull. */
let daemon: Bun.Server<undefined>;
let failedPulls: FailedPulls;
let pullCount = 0;
let nowMillis = 0;
const { DOCKER_CONFIG: configBefore } = process.env;

beforeEach(() => {
  process.env["DOCKER_CONFIG"] = import.meta.dir;
  pullCount = 0;
  failedPulls = new FailedPulls(() => nowMillis);
  daemon = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch({ method }) {
      if (method !== "POST") return Response.json({}, { status: 404 });
      pullCount += 1;
      return Response.json({ message: "toomanyrequests" }, { status: 500 });
    },
  });
});
afterEach(async () => {
  if (configBefore === undefined) Reflect.deleteProperty(process.env, "DOCKER_CONFIG");
  else process.env["DOCKER_CONFIG"] = configBefore;
  await daemon.stop(true);
});

async function startJobs(first: number, count: number, image = "registry.test/a"): Promise<void> {
  const docker = new Dockerode({ protocol: "http", host: "127.0.0.1", port: daemon.port });
  const { signal } = new AbortController();
  for (let number = first; number < first + count; number++) {
    const preparing = {
      defaultImage: "",
      signal,
      onProgress() {},
      onPull() {},
      failedPulls,
      jobId: `${number}`,
    };
    const prepared = await prepareImage(docker, specWith({ image, pull: "missing" }), preparing);
    expect(prepared).toMatchObject({
      error: { detail: expect.stringContaining("toomanyrequests") },
    });
  }
}

test("jobs share a repeated failure, and each round of retries pulls once", async () => {
  for (let round = 0; round < 3; round++) await startJobs(0, 20);

  expect(pullCount).toBe(3 + 2);
});

test("a failure is shared neither with another image nor for long", async () => {
  await startJobs(0, 3);

  await startJobs(3, 1, "registry.test/b");
  nowMillis += 60_000;
  await startJobs(4, 1);

  expect(pullCount).toBe(3 + 2);
});
