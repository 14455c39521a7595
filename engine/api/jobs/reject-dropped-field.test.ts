import { afterAll, expect, test } from "bun:test";
import { JobsService, RerunJobRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import type { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { parseJobSpec } from "../../documents/jobs/parse-job-spec.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { LiveCluster, newJobId, value } from "../testing/live-cluster.ts";

const cluster = await LiveCluster.start(1);
afterAll(() => cluster.stop());
await cluster.leader();
const client = await cluster.client();

type Change = (spec: SpecMessage) => Partial<SpecMessage>;

/** Reads a job as a generated stub does, and sends it back with a change. */
async function rerun(fields: object, change: Change, clientLevel?: number) {
  const [jobId, rerunId] = [newJobId(), newJobId()];
  const submitted = value(parseJobSpec({ command: ["true"], ...fields }));
  value(await client.submitJob({ jobId, spec: submitted }));
  await client.cancelJob(jobId);
  const read = value(await client.getJob(jobId)).job?.spec as SpecMessage;
  const spec = { ...read, env: { DAY: "2" }, ...change(read) };
  const request = RerunJobRequest.fromPartial({ jobId, newJobId: rerunId, spec, clientLevel });
  const answer = await client.call(JobsService.rerunJob, request);
  return { answer, read, stored: await client.getJob(rerunId) };
}

const withoutColumns: Change = ({ array }) => ({
  array: array && { ...array, columns: undefined },
});

const FIELDS: readonly (readonly [string, object, Change])[] = [
  ["outputs", { outputs: "required" }, () => ({ outputs: "" })],
  ["kill_mode", { here: "/data", kill_mode: "process" }, () => ({ killMode: "" })],
  ["mailto", { here: "/data", mailto: "ops" }, () => ({ mailto: "" })],
  [
    "an option of array",
    { command: ["echo", "{1}", "{2}"], array: { items: ["a b"], columns: 2, placeholders: true } },
    withoutColumns,
  ],
];

test.each(FIELDS)("a client that cannot read %s does not remove it", async (name, fields, drop) => {
  const { answer, stored } = await rerun(fields, drop);

  const message = expect.stringContaining(`has ${name}, which this client may not know`);
  expect(answer).toMatchObject({ error: { message, hint: expect.stringContaining("upgrade nl") } });
  expect(stored.ok).toBe(false);
});

test.each(FIELDS)("a program that sends %s back needs no client level", async (_, fields) => {
  const { read, stored } = await rerun(fields, () => ({}));

  expect(value(stored).job?.spec).toEqual({ ...read, env: { DAY: "2" } });
});

test.each([
  ["its level", "", FEATURE_LEVEL],
  ["kill_mode, like the CLI of 1.6.0", "control-group", undefined],
])("a client that sends %s can remove a field", async (_, killMode, level) => {
  const { stored } = await rerun({ outputs: "required" }, () => ({ outputs: "", killMode }), level);

  expect(value(stored).job?.spec?.outputs).toBe("");
});

test("a client that sets a newer field can remove an older one", async () => {
  const fields = { outputs: "required", pending_timeout: "1h" };

  const { stored } = await rerun(fields, () => ({ pendingTimeoutMillis: 0 }));

  expect(value(stored).job?.spec?.pendingTimeoutMillis).toBe(0);
});
