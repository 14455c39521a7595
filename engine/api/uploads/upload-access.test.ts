import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { err, ok } from "../../lib/result.ts";
import { nlError } from "../../model/error-code.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { REDACTED } from "../../model/jobs/redacted.ts";
import { UPLOADS_DIRECTORY } from "../../model/node/host-directories.ts";
import { SCHEDULE_DEFAULTS, type ScheduleDefinition } from "../../schedules/model/schedule.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";
import { foreignUploads } from "./upload-access.ts";

const FORBIDDEN = { ok: false, error: { code: "forbidden" } };
const ACCEPTED = { ok: true };

let cluster: LiveCluster;
let alice: GrpcClient;
let bob: GrpcClient;
let olga: GrpcClient;

beforeAll(async () => {
  cluster = await LiveCluster.start(3);
  await cluster.leader();
  alice = await cluster.client({ user: "alice", role: "submitter" });
  bob = await cluster.client({ user: "bob", role: "submitter" });
  olga = await cluster.client({ user: "olga", role: "operator" });
});
afterAll(() => cluster.stop());

async function upload(client: GrpcClient, text: string): Promise<string> {
  const hash = new Bun.CryptoHasher("sha256").update(text).digest("hex");
  const chunk = { hash, totalBytes: text.length, offset: 0, data: Buffer.from(text) };
  expect(value(await client.putUpload(chunk)).complete).toBe(true);
  return hash;
}

const specWith = (hash: string): JobSpec => ({ ...specOf("exit", "0"), upload: hash });

const submit = (client: GrpcClient, hash: string) =>
  client.submitJob({ jobId: newJobId(), spec: specWith(hash) });

async function finishedJob(client: GrpcClient, hash: string): Promise<string> {
  const { jobId } = value(await submit(client, hash));
  value(await client.waitJob(jobId, AbortSignal.timeout(50_000)));
  return jobId;
}

const scheduleWith = (name: string, hash: string, cron = "@yearly"): ScheduleDefinition => ({
  ...SCHEDULE_DEFAULTS,
  name,
  jitterMillis: 0,
  paused: null,
  when: { kind: "cron", cron },
  jobs: [{ name, spec: specWith(hash) }],
});

const rerun = (client: GrpcClient, jobId: string, spec: JobSpec | null) =>
  client.rerunJob({ jobId, newJobId: newJobId(), onlyFailed: false, spec });

/** Leaves the uploads as earlier versions stored them. */
function forgetOwners(): void {
  for (const { id } of cluster.nodes) {
    const directory = join(cluster.directoryOf(id), UPLOADS_DIRECTORY);
    const names = readdirSync(cluster.directoryOf(id)).includes(UPLOADS_DIRECTORY)
      ? readdirSync(directory)
      : [];
    for (const name of names) if (name.endsWith(".owner")) rmSync(join(directory, name));
  }
}

test("no call accepts the hash of another user's upload", async () => {
  const hash = await upload(alice, "private");
  await finishedJob(alice, hash);
  const own = await finishedJob(bob, "");
  const flow = { flowId: newJobId(), name: "flow", jobs: [{ name: "a", spec: specWith(hash) }] };
  const template = { name: "theft", definition: JSON.stringify({ run: "true", upload: hash }) };
  const probe = { hash, totalBytes: "private".length, offset: 0, data: Buffer.alloc(0) };

  expect(value(await bob.putUpload(probe))).toEqual({ offset: 0, complete: false });
  expect(await submit(bob, hash)).toMatchObject(FORBIDDEN);
  expect(await bob.submitFlow(flow)).toMatchObject(FORBIDDEN);
  expect(await bob.putSchedule(scheduleWith("theft", hash), false)).toMatchObject(FORBIDDEN);
  expect(await rerun(bob, own, specWith(hash))).toMatchObject(FORBIDDEN);
  expect(await olga.putTemplate(template)).toMatchObject(FORBIDDEN);

  await upload(bob, "private");
  expect(await submit(bob, hash)).toMatchObject(ACCEPTED);
});

test("in a batch only the jobs with a foreign upload are rejected", async () => {
  const [hers, his] = [await upload(alice, "hers"), await upload(bob, "his")];
  const jobs = [hers, "", hers, his].map((hash) => ({ jobId: newJobId(), spec: specWith(hash) }));

  const outcomes = value(await bob.submitJobs(jobs));

  const codes = outcomes.map(({ failure }) => failure?.code ?? "");
  expect(codes).toEqual(["forbidden", "", "forbidden", ""]);
});

test("the hash is hidden from other users", async () => {
  const hash = await upload(alice, "hidden");
  const jobId = await finishedJob(alice, hash);
  value(await alice.putSchedule(scheduleWith("hidden", hash), false));

  expect(value(await alice.getJob(jobId)).job?.spec?.upload).toBe(hash);
  expect(value(await bob.getJob(jobId)).job?.spec?.upload).toBe(REDACTED);
  expect(JSON.stringify(value(await bob.listJobs({ limit: 100 })))).not.toContain(hash);
  expect(
    JSON.stringify(value(await bob.getSchedule("hidden", { nextCount: 1, after: 0 }))),
  ).not.toContain(hash);
});

test("an upload to any server can be used, whichever server leads", async () => {
  for (const { id, address } of cluster.nodes) {
    const there = await cluster.client({ user: "alice", role: "submitter", addresses: [address] });
    const hash = await upload(there, `sent to ${id}`);

    expect(await submit(bob, hash)).toMatchObject(FORBIDDEN);
    expect(await submit(alice, hash)).toMatchObject(ACCEPTED);
  }
});

test("a template shares its upload with everybody who may submit", async () => {
  const hash = await upload(olga, "shared");
  const template = { name: "shared", definition: JSON.stringify({ run: "true", upload: hash }) };

  // `nl apply` asks for the plan before it sends anything.
  expect(await bob.putSchedule(scheduleWith("plan", hash), true)).toMatchObject(ACCEPTED);
  value(await olga.putTemplate(template));

  expect(await submit(bob, hash)).toMatchObject(ACCEPTED);
  const viewer = await cluster.client({ user: "vera", role: "viewer" });
  expect(value(await viewer.getTemplate("shared")).definition).not.toContain(hash);
});

test("uploads without a recorded owner belong to the users of their jobs and schedules", async () => {
  const [ofJob, ofSchedule] = [await upload(alice, "old job"), await upload(alice, "old schedule")];
  const jobId = await finishedJob(alice, ofJob);
  value(await alice.putSchedule(scheduleWith("old", ofSchedule), false));

  forgetOwners();

  expect(await submit(alice, ofJob)).toMatchObject(ACCEPTED);
  expect(await submit(alice, ofSchedule)).toMatchObject(ACCEPTED);
  expect(await rerun(olga, jobId, null)).toMatchObject(ACCEPTED);
  expect(await olga.runSchedule("old", newJobId())).toMatchObject(ACCEPTED);
  expect(await submit(bob, ofJob)).toMatchObject(FORBIDDEN);
  const admin = await cluster.client({ user: "root" });
  expect(await admin.putSchedule(scheduleWith("old", ofSchedule, "@monthly"), false)).toMatchObject(
    ACCEPTED,
  );
});

test("only an administrator restores another user's removed schedule with its upload", async () => {
  const admin = await cluster.client({ user: "root" });
  const hash = await upload(alice, "removed");
  const put = (client: GrpcClient, name: string) =>
    client.putSchedule(scheduleWith(name, hash), false);
  await finishedJob(alice, hash);
  value(await put(alice, "removed"));

  value(await olga.removeSchedule("removed"));

  for (const client of [bob, olga]) expect(await put(client, "removed")).toMatchObject(FORBIDDEN);
  expect(await put(admin, "another")).toMatchObject(FORBIDDEN);
  expect(await put(admin, "removed")).toMatchObject(ACCEPTED);
});

describe("when another server may have the upload", () => {
  const HASH = "a".repeat(64);

  /** Alice has a job with the upload when `isUsed`. Returns the hashes that bob may not name. */
  function requestAsBob(answer: FakeNode["answerHop"], isUsed: boolean) {
    const node = new FakeNode({ size: 2 });
    for (const member of node.cluster.nodes) node.register(member, FEATURE_LEVEL);
    const jobs = [{ jobId: newJobId(), spec: encodeSpec(specWith(HASH)) }];
    if (isUsed) node.apply({ kind: "submit-jobs", jobs });
    node.answerHop = answer;
    const principal = { kind: "user", name: "bob", role: "submitter" } as const;
    return node.settle(
      foreignUploads(node.context, { ...node.caller, principal }, new Set([HASH])),
    );
  }

  test("and has it from the caller, it is the caller's, even if another user's job names it", async () => {
    const yes = () => ok(JobsService.putUpload.responseSerialize({ offset: 1, complete: true }));

    expect(await requestAsBob(yes, true)).toEqual(ok(new Set()));
  });

  test("and does not respond, the client gets a retryable error", async () => {
    const answer = await requestAsBob(() => err(nlError("no_leader", "no answer")), false);

    expect(answer).toMatchObject({ error: { code: "unreachable" } });
  });
});

test("an upload continues at any server, also at one that lacks its beginning", async () => {
  const data = Buffer.from("sent to one server after another");
  const hash = Bun.CryptoHasher.hash("sha256", data, "hex");
  const send = async (address: string, offset: number, end: number) => {
    const client = await cluster.client({ user: "alice", role: "submitter", addresses: [address] });
    const chunk = { hash, totalBytes: data.length, offset, data: data.subarray(offset, end) };
    return value(await client.putUpload(chunk));
  };

  const offsets: number[] = [];
  for (const [at, address] of [...cluster.addresses, ...cluster.addresses].entries()) {
    offsets.push((await send(address, 4 * at, 4 * at + 4)).offset);
  }

  expect(offsets).toEqual([4, 8, 12, 16, 20, 24]);
});
