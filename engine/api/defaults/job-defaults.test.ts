import { afterAll, beforeAll, expect, test } from "bun:test";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { parseJobSpec } from "../../documents/jobs/parse-job-spec.ts";
import { LiveCluster, newJobId, value } from "../testing/live-cluster.ts";

const MIB = 1024 ** 2;
const HOUR = 3_600_000;
const DEFAULTS = { image: "tools:7", driver: "", memoryBytes: 512 * MIB, timeoutMillis: 6 * HOUR };
const BUILT_IN = { image: "", driver: "auto", memoryBytes: 256 * MIB, timeoutMillis: HOUR };

let cluster: LiveCluster;
let admin: GrpcClient;
const earlier = newJobId();

// No node has the label, so the jobs stay pending.
const specOf = (fields: object) =>
  value(parseJobSpec({ run: "true", require: ["absent=1"], ...fields }));
const stored = async (jobId: string) => value(await admin.getJob(jobId)).job?.spec;

async function admitted(fields: object) {
  const jobId = newJobId();
  value(await admin.submitJob({ jobId, spec: specOf(fields) }));
  return stored(jobId);
}

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  admin = await cluster.client();
  value(await admin.submitJob({ jobId: earlier, spec: specOf({}) }));
  value(await admin.setJobDefaults(DEFAULTS));
});
afterAll(() => cluster.stop());

test("a job gets the defaults for the fields that it omits", async () => {
  expect(await admitted({})).toMatchObject({ ...DEFAULTS, driver: "auto" });
});

test("a job keeps what it sets, also a built-in value, and only timeout stays marked", async () => {
  const spec = await admitted({ image: "", timeout: "1h", resources: { memory: "256Mi" } });

  expect(spec).toMatchObject({ ...BUILT_IN, explicit: ["timeout"] });
});

test("a default that conflicts with the job is left out, and here gets none", async () => {
  expect(await admitted({ driver: "process" })).toMatchObject({
    ...DEFAULTS,
    image: "",
    driver: "process",
  });
  expect(await admitted({ here: "/home/alice" })).toMatchObject(BUILT_IN);
});

test("a job from before the defaults keeps its values when resubmitted or rerun", async () => {
  const again = value(await admin.submitJob({ jobId: earlier, spec: specOf({}) }));
  value(await admin.cancelJob(earlier));
  const rerun = { jobId: earlier, newJobId: newJobId(), onlyFailed: false, spec: null };
  value(await admin.rerunJob(rerun));

  expect(again.existed).toBe(true);
  expect(await stored(rerun.newJobId)).toMatchObject(BUILT_IN);
});

test("only an administrator can set defaults, and only valid ones", async () => {
  const operator = await cluster.client({ role: "operator" });
  const invalid = [
    { memoryBytes: 1 },
    { driver: "plain" },
    { driver: "process" },
    { image: "A B" },
    { onLost: "cry" },
  ];

  expect(await operator.setJobDefaults({ image: "" })).toMatchObject({
    error: { code: "forbidden" },
  });
  for (const changes of invalid) {
    expect(await admin.setJobDefaults(changes)).toMatchObject({
      error: { code: "invalid_argument" },
    });
  }
  expect(value(await operator.getJobDefaults())).toMatchObject(DEFAULTS);
});

test("on_lost and lost_after apply also with here, unless the job sets its own", async () => {
  const defaults = { onLost: "wait", lostAfterMillis: HOUR };
  value(await admin.setJobDefaults(defaults));

  expect(await admitted({ here: "/home/alice" })).toMatchObject({ ...BUILT_IN, ...defaults });
  expect(await admitted({ here: "/home/alice", on_lost: "rerun" })).toMatchObject({
    onLost: "rerun",
    isOnLostExplicit: true,
  });
  expect(await admitted({ lost_after: "1m" })).toMatchObject({
    onLost: "rerun",
    lostAfterMillis: 60_000,
  });
});

test("rejects a written lost_after of 0, which would not stop the task at once", () => {
  expect(parseJobSpec({ run: "true", lost_after: "0s" })).toMatchObject({
    error: { message: expect.stringContaining("from 30s to 1d") },
  });
  expect(parseJobSpec({ run: "true", pending_timeout: "0s" })).toMatchObject({ ok: true });
});

test.each([29_999, 24 * HOUR + 1])("rejects lost_after of %i ms with the range", async (millis) => {
  const message = expect.stringMatching(/30s.*(24h|1d)/);

  expect(await admin.setJobDefaults({ lostAfterMillis: millis })).toMatchObject({
    error: { message },
  });
  expect(parseJobSpec({ run: "true", lost_after: `${millis}ms` })).toMatchObject({
    error: { message },
  });
});
