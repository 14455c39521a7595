import { describe, expect, spyOn, test } from "bun:test";
import { ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import {
  ARRAY_COUNT_MAX,
  COMMAND_BYTES_MAX,
  type JobSpec,
  SPEC_BYTES_MAX,
} from "../../model/job-spec.ts";
import { UNKNOWN_AGE_MILLIS } from "../../model/wire/unknown-age.ts";
import { decodeSpec, encodeSpec } from "../../state/jobs/spec-codec.ts";
import { nodeInfo } from "../../state/testing/test-cluster.ts";
import { getDigest } from "../cluster/status.ts";
import { submitFlow } from "../flows/submit-flow.ts";
import { cancelJob } from "../jobs/cancel-job.ts";
import { getJob, waitJob } from "../jobs/get-job.ts";
import { listJobs } from "../jobs/list-jobs.ts";
import { removeJob } from "../jobs/remove-job.ts";
import { admitSpec } from "../jobs/submit/admit-spec.ts";
import { submitJob, submitJobs } from "../jobs/submit/submit-job.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { specOf, value } from "../testing/live-cluster.ts";

const id = (n: number): string => String(n).padStart(12, "0");
const list = ListJobsRequest.fromPartial({});

describe("admission of a spec", () => {
  test("gives the same bytes for the same spec, whatever the order of its maps", () => {
    const one = { ...specOf("true"), env: { A: "1", B: "2" } };
    const message = SpecMessage.decode(encodeSpec(one));
    const turned = SpecMessage.encode({ ...message, env: { B: "2", A: "1" } }).finish();

    expect(value(admitSpec(turned, FEATURE_LEVEL))).toEqual(
      value(admitSpec(encodeSpec(one), FEATURE_LEVEL)),
    );
  });

  test("fills in what another client left out", () => {
    const sparse = SpecMessage.encode(SpecMessage.fromPartial({ command: ["true"] })).finish();

    const admitted = value(decodeSpec(value(admitSpec(sparse, FEATURE_LEVEL)).canonical));

    expect(admitted).toMatchObject({ driver: "auto", timeoutMillis: 3_600_000, onLost: "rerun" });
  });

  test("does not cap the backoff at zero when a client left out its maximum", () => {
    const retries = { count: 1, backoffMillis: 30_000 };
    const sparse = SpecMessage.encode(SpecMessage.fromPartial({ command: ["true"], retries }));

    const admitted = value(decodeSpec(value(admitSpec(sparse.finish(), FEATURE_LEVEL)).canonical));

    expect(admitted.retries).toMatchObject({ ...retries, maxBackoffMillis: 300_000 });
  });

  test("rejects values that exceed a limit, naming the field", () => {
    const long = encodeSpec(specOf("x".repeat(COMMAND_BYTES_MAX + 1)));

    expect(admitSpec(long, FEATURE_LEVEL)).toMatchObject({
      ok: false,
      error: { code: "invalid_spec" },
    });
    expect(admitSpec(new Uint8Array(200_000), FEATURE_LEVEL)).toMatchObject({
      ok: false,
      error: { code: "too_large" },
    });
  });

  test("accepts the indexes of the largest array on top of a full spec, and no more", () => {
    const only = Array.from({ length: ARRAY_COUNT_MAX - 1 }, (_, index) => index + 1);
    const array = { count: ARRAY_COUNT_MAX, maxParallel: 0, items: [], only };
    const admit = (bytes: number) =>
      admitSpec(encodeSpec({ ...specOf("true"), array, stdin: "x".repeat(bytes) }), FEATURE_LEVEL);

    expect(admit(0).ok).toBe(true);
    expect(admit(2 * SPEC_BYTES_MAX)).toMatchObject({ ok: false, error: { code: "too_large" } });
  });
});

test("a stale read reports its true age, or unknown, even on a partitioned leader", async () => {
  const AWAY_MILLIS = 20_000;
  const call = async (node: FakeNode): Promise<number> => {
    const listing = listJobs(node.context, node.caller, { ...list, stale: true });
    return value(await node.settle(listing)).ageMillis;
  };
  const [node, unheard] = [new FakeNode({ size: 3 }), new FakeNode({ size: 3 })];

  const confirmed = await call(node);
  for (const { cluster, peerId } of [node, unheard]) {
    cluster.network.cut(peerId);
    cluster.world.advance(AWAY_MILLIS);
  }

  expect(confirmed).toBeLessThan(1_000);
  expect(await call(node)).toBeGreaterThanOrEqual(AWAY_MILLIS);
  expect(await call(unheard)).toBe(UNKNOWN_AGE_MILLIS);
});

describe("a submission", () => {
  test("is rejected as overloaded at once when the proposal queue is full", async () => {
    const node = new FakeNode({ replica: { maxWaitingProposals: 2 } });
    const spec = encodeSpec(specOf("true"));

    const answers = await node.settle(
      Promise.all(
        [1, 2, 3].map((n) => submitJob(node.context, node.caller, { jobId: id(n), spec })),
      ),
    );

    expect(answers.map((answer) => (answer.ok ? "ok" : answer.error.code)).sort()).toEqual([
      "ok",
      "ok",
      "overloaded",
    ]);
  });

  test("of many jobs is split to fit the size of a log entry", async () => {
    const node = new FakeNode();
    const words = Array.from({ length: 4 }, () => "w".repeat(15_000));
    const spec = encodeSpec(specOf("echo", ...words));
    const before = node.context.replica.view.appliedIndex;
    const jobs = Array.from({ length: 20 }, (_, n) => ({ jobId: id(n), spec }));

    const answer = value(await node.settle(submitJobs(node.context, node.caller, jobs)));

    expect(answer.outcomes.map(({ jobId }) => jobId)).toEqual(jobs.map(({ jobId }) => jobId));
    expect(answer.outcomes.every(({ failure }) => failure === undefined)).toBe(true);
    expect(node.context.replica.view.appliedIndex - before).toBe(3);
  });

  test("of many jobs is rejected whole, without effect, if the queue is full (S11)", async () => {
    const node = new FakeNode({ replica: { maxWaitingProposals: 1 } });
    const spec = encodeSpec(specOf("true"));

    const first = submitJob(node.context, node.caller, { jobId: id(1), spec });
    const batch = await node.settle(
      submitJobs(node.context, node.caller, [{ jobId: id(2), spec }]),
    );
    await node.settle(first);

    expect(batch).toMatchObject({ ok: false, error: { code: "overloaded" } });
    expect(node.context.replica.view.jobs.size).toBe(1);
  });
});

describe("a list", () => {
  test("continues where the previous page ended, even when jobs arrive meanwhile", async () => {
    const node = new FakeNode();
    node.submit(...[1, 2, 3, 4].map(id));
    node.submit(...[5, 6].map(id));

    const first = value(
      await node.settle(listJobs(node.context, node.caller, { ...list, limit: 3 })),
    );
    node.submit(id(7));
    const second = value(
      await node.settle(
        listJobs(node.context, node.caller, { ...list, limit: 3, cursor: first.nextCursor }),
      ),
    );

    expect(first.jobs.map((job) => job.id)).toEqual([6, 5, 4].map(id));
    expect(second.jobs.map((job) => job.id)).toEqual([3, 2, 1].map(id));
    expect([first.total, second.total]).toEqual([6, 7]);
    expect(second.nextCursor).toBe("");
  });

  test("counts the matches of a filter when they fit on one page", async () => {
    const node = new FakeNode();
    node.submit(...[1, 2, 3].map(id));
    const call = (limit: number) =>
      node.settle(listJobs(node.context, node.caller, { ...list, name: "te*", limit }));

    const [whole, cut] = [value(await call(10)), value(await call(2))];

    expect([whole.total, cut.total]).toEqual([3, 0]);
  });

  test("is limited by bytes, so that large specs make small pages", async () => {
    const node = new FakeNode();
    const spec = encodeSpec(specOf("echo", "w".repeat(60_000)));
    const jobs = Array.from({ length: 40 }, (_, n) => ({ jobId: id(n), spec }));
    value(await node.settle(submitJobs(node.context, node.caller, jobs)));

    const page = value(await node.settle(listJobs(node.context, node.caller, list)));

    expect(page.jobs.length).toBeLessThan(20);
    expect(page.nextCursor).not.toBe("");
  });

  test("by name decodes no spec of another name: twenty thousand would stall the node", async () => {
    const node = new FakeNode();
    const names = ["wanted", "wanted too", "want", ...new Array(300).fill("other")];
    const jobs = names.map((name, n) => ({
      jobId: id(n),
      spec: encodeSpec({ ...specOf("echo", `${n}`), name }),
    }));
    value(await node.settle(submitJobs(node.context, node.caller, jobs)));
    const decode = spyOn(SpecMessage, "decode");

    const page = value(
      await node.settle(listJobs(node.context, node.caller, { ...list, name: "wanted" })),
    );
    const decoded = decode.mock.calls.length;
    decode.mockRestore();

    expect(page.jobs.map((job) => job.id)).toEqual([id(0)]);
    expect(decoded).toBe(1);
  });

  test("rejects an invalid cursor", async () => {
    const node = new FakeNode();

    const page = await node.settle(listJobs(node.context, node.caller, { ...list, cursor: "x" }));

    expect(page).toMatchObject({ ok: false, error: { code: "invalid_argument" } });
  });
});

describe("a wait", () => {
  test("returns the job's current state at the caller's deadline", async () => {
    const node = new FakeNode();
    node.submit(id(1));
    const deadlineMillis = node.cluster.world.clock.monotonicMillis() + 1_000;

    const answer = value(
      await node.settle(
        waitJob(node.context, { ...node.caller, deadlineMillis }, { jobId: id(1), stale: false }),
      ),
    );

    expect(answer.job?.state).toBe("pending");
    expect(answer.job?.waitingFor).toBe("no node is accepting jobs");
    expect(node.context.jobChanges.size).toBe(0);
  });

  test("sends its caller to another node when this one stops", async () => {
    const node = new FakeNode();
    node.submit(id(1));

    const waiting = waitJob(node.context, node.caller, { jobId: id(1), stale: false });
    await node.settle(getJob(node.context, node.caller, { jobId: id(1), stale: false }));
    node.stopping.abort();

    expect(await node.settle(waiting)).toMatchObject({ ok: false, error: { code: "draining" } });
  });
});

describe("a leader that is low on disk (S17)", () => {
  const shortage = "only 3 MiB are free on the disk of /data: it takes no new jobs";

  test("rejects new jobs without effect, with a reason and a retry delay", async () => {
    const node = new FakeNode();
    const context = { ...node.context, diskShortage: () => shortage };
    const job = { jobId: id(1), spec: encodeSpec(specOf("true")) };

    const one = await node.settle(submitJob(context, node.caller, job));
    const many = await node.settle(submitJobs(context, node.caller, [job]));

    const rejection = { code: "low_disk", message: shortage, retryAfterMillis: 5_000 };
    expect(one).toMatchObject({ ok: false, error: rejection });
    expect(many).toMatchObject({ ok: true, value: { outcomes: [{ failure: rejection }] } });
    expect(context.replica.view.jobs.size).toBe(0);
  });

  test("rejects a flow as it rejects jobs", async () => {
    const node = new FakeNode();
    node.apply({ kind: "register-node", node: nodeInfo(1, { featureLevel: FEATURE_LEVEL }) });
    node.apply({ kind: "raise-feature-level", featureLevel: FEATURE_LEVEL });
    const context = { ...node.context, diskShortage: () => shortage };
    const spec = SpecMessage.decode(encodeSpec(specOf("true")));
    const flow = { flowId: id(9), name: "nightly", jobs: [{ name: "build", spec }] };

    const rejected = await node.settle(submitFlow(context, node.caller, flow));

    expect(rejected).toMatchObject({ ok: false, error: { code: "low_disk", message: shortage } });
  });

  test("still accepts a cancel, so that work can finish", async () => {
    const node = new FakeNode();
    const job = { jobId: id(1), spec: encodeSpec(specOf("true")) };
    await node.settle(submitJob(node.context, node.caller, job));
    const context = { ...node.context, diskShortage: () => shortage };

    const cancelled = await node.settle(cancelJob(context, node.caller, { jobId: job.jobId }));

    expect(cancelled.ok).toBe(true);
  });
});

describe("a job whose record was removed", () => {
  const jobId = id(1) as JobId;

  /** In a cluster where every member has the newest level; the job was cancelled. */
  async function withEnded(): Promise<FakeNode> {
    const node = new FakeNode();
    node.apply({ kind: "register-node", node: nodeInfo(1, { featureLevel: FEATURE_LEVEL }) });
    node.apply({ kind: "raise-feature-level", featureLevel: FEATURE_LEVEL });
    node.submit(jobId);
    node.apply({ kind: "cancel-job", jobId });
    return node;
  }

  test("is reported as expired with the rule and date, and a wait gets its outcome", async () => {
    const node = await withEnded();
    const { context, caller } = node;
    const waiting = waitJob(context, caller, { jobId, stale: false });

    node.apply({ kind: "collect-jobs", jobIds: [jobId], rule: "age" });

    const ended = { ok: true, value: { job: { id: jobId, state: "cancelled" } } };
    expect(await node.settle(waiting)).toMatchObject(ended);
    expect(await node.settle(waitJob(context, caller, { jobId, stale: false }))).toMatchObject(
      ended,
    );
    const expired = {
      code: "expired",
      message: expect.stringMatching(/^job 000000000001 expired on [\d-]{10} because of its age/),
    };
    const calls = [
      getJob(context, caller, { jobId, stale: false }),
      cancelJob(context, caller, { jobId }),
      removeJob(context, caller, { jobId }),
    ];
    for (const call of calls) {
      expect(await node.settle<unknown>(call)).toMatchObject({ ok: false, error: expired });
    }
  });

  test("still works as a list cursor, among other jobs of its log entry", async () => {
    const node = await withEnded();
    const { context, caller } = node;
    const ids = [2, 3, 4, 5, 6, 7].map(id) as JobId[];
    node.submit(...ids);
    for (const jobId of ids) node.apply({ kind: "cancel-job", jobId });
    const page = async (cursor: string) =>
      value(await node.settle(listJobs(context, caller, { ...list, limit: 2, cursor })));

    const first = await page("");
    node.apply({ kind: "collect-jobs", jobIds: [id(6), id(3)] as JobId[], rule: "room" });
    const second = await page(first.nextCursor);
    const third = await page(second.nextCursor);

    const pages = [first, second, third].map(({ jobs }) => jobs.map((job) => job.id));
    expect(pages).toEqual([
      [id(7), id(6)],
      [id(5), id(4)],
      [id(2), id(1)],
    ]);
  });

  test("was removed once finished by a user who may cancel it; a repeat is no error", async () => {
    const node = await withEnded();
    const { context, caller } = node;
    node.submit(id(2));
    const eve = { kind: "user", name: "eve", role: "submitter" } as const;
    const remove = (subject: typeof caller, which: string) =>
      node.settle(removeJob(context, subject, { jobId: which }));

    const rejected = await remove({ ...caller, principal: eve }, jobId);
    const unfinished = await remove(caller, id(2));

    expect(rejected).toMatchObject({ error: { code: "forbidden" } });
    expect(unfinished).toMatchObject({
      error: { code: "wrong_state", hint: `nl cancel ${id(2)}` },
    });
    expect(await remove(caller, jobId)).toMatchObject({ ok: true });
    expect(await remove(caller, jobId)).toMatchObject({ ok: true });
    expect([...context.replica.view.jobs.keys()]).toEqual([id(2) as JobId]);
  });

  test("was an array, whose elements are removed with it", async () => {
    const node = await withEnded();
    const array = { count: 3, maxParallel: 0, items: [], only: [] };
    const spec = encodeSpec({ ...specOf("true"), array });
    node.apply({ kind: "submit-jobs", jobs: [{ jobId: id(2) as JobId, spec }] });
    node.apply({ kind: "cancel-job", jobId: id(2) as JobId });
    const { jobs } = node.context.replica.view;
    expect(jobs.size).toBe(5);

    const removed = await node.settle(removeJob(node.context, node.caller, { jobId: id(2) }));

    expect([removed.ok, [...jobs.keys()]]).toEqual([true, [jobId]]);
  });

  test("is an array whose files another job needs: none of its elements is removed", async () => {
    const node = await withEnded();
    const array = { count: 3, maxParallel: 0, items: [], only: [] };
    const spec = encodeSpec({ ...specOf("true"), artifacts: ["*"], array });
    const after = [{ job: id(2), when: "any" as const }];
    const follower = encodeSpec({ ...specOf("true"), after });
    node.apply({ kind: "submit-jobs", jobs: [{ jobId: id(2) as JobId, spec }] });
    node.apply({ kind: "submit-jobs", jobs: [{ jobId: id(3) as JobId, spec: follower }] });
    node.apply({ kind: "cancel-job", jobId: id(2) as JobId });
    const before = [...node.context.replica.view.jobs.keys()];

    const removed = await node.settle(removeJob(node.context, node.caller, { jobId: id(2) }));

    expect(removed).toMatchObject({
      error: { code: "wrong_state", hint: expect.stringContaining(`nl wait ${id(3)}`) },
    });
    expect([...node.context.replica.view.jobs.keys()]).toEqual(before);
  });
});

test("a job's environment is visible only to callers that may read its output", async () => {
  const node = new FakeNode();
  const spec = encodeSpec({ ...specOf("true"), env: { TOKEN: "s3cret" } });
  await node.settle(submitJob(node.context, node.caller, { jobId: id(1), spec }));
  const viewer = {
    ...node.caller,
    principal: { kind: "user", name: "eve", role: "viewer" } as const,
  };
  const envFor = async (caller: typeof node.caller) => {
    const one = await node.settle(getJob(node.context, caller, { jobId: id(1), stale: false }));
    const all = await node.settle(listJobs(node.context, caller, list));
    return [value(one).job?.spec?.env, value(all).jobs[0]?.spec?.env];
  };

  const [own, others] = [await envFor(node.caller), await envFor(viewer)];

  expect(own).toEqual([{ TOKEN: "s3cret" }, { TOKEN: "s3cret" }]);
  expect(others).toEqual([{ TOKEN: "(hidden)" }, { TOKEN: "(hidden)" }]);
});

describe("the leader's digest", () => {
  test("S6: comes only from a leader with a quorum, since its age depends on that", async () => {
    const node = new FakeNode({ size: 3 });
    const { cluster, context, caller } = node;
    cluster.world.advance(500);
    const before = await node.settle(
      getDigest(context, caller, { lowDisk: false, logWrite: undefined, unreachable: [] }),
    );

    cluster.network.cut(cluster.leader().peerId);
    const after = await node.settle(
      getDigest(context, caller, { lowDisk: false, logWrite: undefined, unreachable: [] }),
    );

    expect(before.ok).toBe(true);
    expect(after).toMatchObject({ ok: false, error: { code: "no_leader" } });
  });
});

test("a list is filtered by name, label, command and time, and is marked as filtered", async () => {
  const node = new FakeNode({});
  const submit = async (n: number, more: Partial<JobSpec>) => {
    const spec = encodeSpec({ ...specOf("true"), env: { A: "team=red" }, ...more });
    value(await node.settle(submitJob(node.context, node.caller, { jobId: id(n), spec })));
  };
  await submit(1, { name: "train-1", labels: { team: "red", gpu: "" } });
  await submit(2, { name: "train-2", labels: { team: "blue" } });
  node.cluster.world.advance(5_000);
  const submittedSince = node.context.platform.clock.now();
  await submit(3, { name: "build", labels: { team: "red" } });
  const ids = async (request: Partial<ListJobsRequest>) => {
    const requested = ListJobsRequest.fromPartial(request);
    const { jobs, filtered } = value(
      await node.settle(listJobs(node.context, node.caller, requested)),
    );
    expect(filtered).toBe(true);
    return jobs.map((job) => Number(job.id));
  };

  expect(await ids({ name: "train-*" })).toEqual([2, 1]);
  expect(await ids({ name: "train" })).toEqual([]);
  expect(await ids({ labels: ["team=red"] })).toEqual([3, 1]);
  expect(await ids({ labels: ["team", "gpu"] })).toEqual([1]);
  expect(await ids({ labels: ["gpu=1"] })).toEqual([]);
  expect(await ids({ submittedSince })).toEqual([3]);
  expect(await ids({ submittedBefore: submittedSince })).toEqual([2, 1]);
  expect(await ids({ command: "rue" })).toEqual([3, 2, 1]);
  expect(await ids({ command: "train" })).toEqual([]);
});
