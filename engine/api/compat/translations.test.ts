import { describe, expect, spyOn, test } from "bun:test";
import { JobStatus, ListJobsRequest } from "../../../proto/gen/compat/nomad_lite.ts";
import { LogEntry } from "../../../proto/gen/nl/v1/cluster.ts";
import { type DeepPartial, Job, JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { ListNodesResponse, NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { err, ok } from "../../lib/result.ts";
import { type ErrorCode, nlError } from "../../model/error-code.ts";
import { REDACTED } from "../../model/jobs/redacted.ts";
import { TYPE_LABEL } from "../../model/jobs/template-labels.ts";
import { job as jobId } from "../../state/testing/test-cluster.ts";
import { value } from "../testing/live-cluster.ts";
import type { CompatCall } from "./call-api.ts";
import { conductorJob, conductorJobWithResult } from "./conductor/job.ts";
import { listConductorJobs } from "./conductor/jobs.ts";
import { commandLine, jobInfo } from "./nomad-lite/job-info.ts";
import { listNomadJobs, streamJobs } from "./nomad-lite/list-jobs.ts";
import { toNomadCommand } from "./nomad-lite/log-command.ts";
import { readOutputBytes } from "./output.ts";

/** The translation of nl's answers, in the cases that a short run on a real node does not produce. */

type Chunk = ErrorCode | { stream: number; text: string; offset: number; skippedBytes?: number };

const ID = jobId(1);
const jobWith = (fields: DeepPartial<Job>): Job => Job.fromPartial({ id: ID, ...fields });
const NUMBERS = { of: (id: string) => Number(id.slice(1)), named: () => undefined };

/** A cluster with the node n1 and these jobs, newest first. Each job has these chunks of output. */
function clusterWith(jobs: readonly Job[], chunks: readonly Chunk[] = []): CompatCall {
  const { listJobs } = JobsService;
  const nodes = ListNodesResponse.fromPartial({ nodes: [{ id: "n1", peerId: 1 }] });
  const call = async (path: string, _caller: unknown, bytes: Uint8Array) => {
    if (path !== listJobs.path) return ok(NodesService.listNodes.responseSerialize(nodes));
    const request = listJobs.requestDeserialize(asBuffer(bytes));
    const matching = jobs.filter(
      ({ nodeId, submittedAt, state }) =>
        (request.states.length === 0 || request.states.includes(state)) &&
        (!request.deadLetters || state === "failed") &&
        (request.nodeId || nodeId) === nodeId &&
        request.submittedSince <= submittedAt &&
        submittedAt < (request.submittedBefore || Infinity),
    );
    const start = matching.findIndex(({ id }) => request.cursor.endsWith(id)) + 1;
    const page = matching.slice(start, start + request.limit);
    const nextCursor = start + request.limit < matching.length ? (page.at(-1)?.id ?? "") : "";
    const empty = listJobs.responseDeserialize(Buffer.alloc(0));
    return ok(listJobs.responseSerialize({ ...empty, jobs: page, nextCursor, total: jobs.length }));
  };
  const readOutput = () =>
    chunks.map((one) =>
      typeof one === "string"
        ? err(nlError(one, "the node is down"))
        : ok({ skippedBytes: 0, ...one, data: Buffer.from(one.text) }),
    );
  return { api: { call, readOutput }, caller: {} } as unknown as CompatCall;
}

/** Every second job is on n1, every third runs `make`, and one has failed. */
const JOBS = [6, 5, 4, 3, 2, 1].map((number) =>
  jobWith({
    id: jobId(number),
    submittedAt: number,
    nodeId: number % 2 === 0 ? "n1" : "",
    state: number === 5 ? "failed" : "pending",
    spec: { command: [number % 3 === 0 ? "Make" : "true"] },
  }),
);

test.each<[Partial<ListJobsRequest>, readonly (readonly number[])[], number]>([
  [{}, [[6, 5, 4, 3, 2, 1]], 6],
  [
    { pageSize: 4 },
    [
      [6, 5, 4, 3],
      [2, 1],
    ],
    6,
  ],
  [{ pageSize: 2, workerIdFilter: 1 }, [[6, 4], [2]], 3],
  [{ pageSize: 1, commandFilter: "mAKE" }, [[6], [3]], 2],
  [{ createdAfterMs: 5 }, [[6, 5]], 2],
  [{ createdAfterMs: -9, createdBeforeMs: 2 }, [[2, 1]], 2],
  [{ createdBeforeMs: -9 }, [[]], 0],
  [{ workerIdFilter: 9 }, [[]], 0],
])("nomad-lite lists %j in the pages %j, each with the total %d", async (filter, pages, total) => {
  const listed: unknown[] = [];
  let pageToken = "";
  do {
    const request = ListJobsRequest.fromPartial({ ...filter, pageToken });
    const page = value(await listNomadJobs(clusterWith(JOBS), request));
    expect(page.totalCount).toBe(total);
    listed.push(page.jobs.map(({ createdAtMs }) => createdAtMs));
    pageToken = page.nextPageToken;
  } while (pageToken !== "");

  expect(listed).toEqual([...pages]);
});

describe("with more jobs than one native page has", () => {
  const many = Array.from({ length: 1_001 }, (_, at) =>
    jobWith({ id: jobId(1_001 - at), spec: { command: [at % 500 === 0 ? "make" : "true"] } }),
  );

  /** Each page of the jobs that run `make`: its length, the total, and the native calls for it. */
  async function pagesOf(pageSize: number) {
    const cluster = clusterWith(many);
    const calls = spyOn(cluster.api, "call");
    const pages = [];
    let pageToken = "";
    do {
      const request = ListJobsRequest.create({ commandFilter: "make", pageSize, pageToken });
      const page = value(await listNomadJobs(cluster, request));
      // One call lists the nodes.
      pages.push([page.jobs.length, page.totalCount, calls.mock.calls.length - 1]);
      calls.mockClear();
      pageToken = page.nextPageToken;
    } while (pageToken !== "");
    return pages;
  }

  test("nomad-lite's first page counts all matches, and later ones read only what they need", async () => {
    expect(await pagesOf(1)).toEqual([
      [1, 3, 2],
      [1, 3, 1],
      [1, 3, 1],
    ]);
  });

  test("nomad-lite reads on until a later page is full", async () => {
    const request = { commandFilter: "make", pageSize: 3, pageToken: "~3" };

    const { jobs } = value(await listNomadJobs(clusterWith(many), ListJobsRequest.create(request)));

    expect(jobs).toHaveLength(3);
  });

  test("nomad-lite stops at a later page that is full", async () => {
    const cluster = clusterWith(many);
    const calls = spyOn(cluster.api, "call");
    const request = { commandFilter: "make", pageSize: 2, pageToken: "~3" };

    await listNomadJobs(cluster, ListJobsRequest.create(request));

    expect(calls).toHaveBeenCalledTimes(2);
  });
});

test("nomad-lite's stream has every page, and ends with an error", async () => {
  const platform = { clock: { monotonicMillis: () => 0 } };
  const cluster = { ...clusterWith(JOBS), platform } as CompatCall;
  const streamed = async () =>
    (await Array.fromAsync(streamJobs(cluster, { pageSize: 4 }))).map(
      (one) => one.ok && one.value.createdAtMs,
    );

  expect(await streamed()).toEqual([6, 5, 4, 3, 2, 1]);
  spyOn(cluster.api, "call").mockResolvedValue(err(nlError("no_leader", "")));
  expect(await streamed()).toEqual([false]);
});

test.each([
  [{ offset: 1, limit: 2 }, [5, 4]],
  [{ offset: 4, limit: 0 }, [2, 1]],
  [{ offset: 0, limit: 0, statusFilter: "failed" }, [5]],
  [{ offset: -1, limit: 1 }, [6]],
  [{ offset: 19_999, limit: 2 }, "invalid_argument"],
])("Conductor lists %j as %j", async (page, expected) => {
  const listed = await listConductorJobs(clusterWith(JOBS), { statusFilter: "", ...page });

  const times = listed.ok && listed.value.jobs.map(({ createdAt }) => Number(createdAt));
  expect<unknown>(listed.ok ? times : listed.error.code).toEqual(expected);
});

test.each([
  [["sh", "-c", "a b"], "a b"],
  [["sh", "-c", "a", "b"], "sh -c a b"],
  [["bash", "-c", "a"], "bash -c a"],
  [["sh", "-x", "a"], "sh -x a"],
  [["sh", "-c"], "sh -c"],
])("nomad-lite shows the command %j as %p", (command, line) => {
  expect(commandLine(jobWith({ spec: { command } }))).toBe(line);
});

test("nomad-lite has an end time only for a finished job", () => {
  const times = [0, 5].map((finishedAt) => jobInfo(jobWith({ finishedAt }), NUMBERS).completedAtMs);

  expect(times).toEqual([undefined, 5]);
});

describe("an entry of the log", () => {
  const translate = (command: string, summary: string, known: readonly Job[] = []) =>
    toNomadCommand(LogEntry.fromPartial({ command, summary }), {
      numbers: NUMBERS,
      jobs: new Map(known.map((one) => [one.id, one])),
    })?.commandType?.value;

  test("reports each attempt with nomad-lite's state", () => {
    const words = [
      "starting",
      "running",
      "declined",
      "cancelled",
      "exited 0",
      "exited 3",
      "lost 0",
    ];
    const { RUNNING, PENDING, CANCELLED, COMPLETED, FAILED } = JobStatus;

    const value = translate("report-attempts", words.map((word) => `${ID}.1 ${word}`).join(", "));

    const states = [RUNNING, RUNNING, PENDING, CANCELLED, COMPLETED, FAILED, FAILED];
    const exitCodes = { 4: 0, 5: 3, 6: 0 } as Record<number, number>;
    expect(value).toMatchObject({
      updates: states.map((status, at) => ({ status, exitCode: exitCodes[at] })),
    });
  });

  test("has the command and image of a submission only while its job exists", () => {
    const stored = jobWith({ submittedAt: 5, spec: { command: ["true"], image: "alpine" } });

    expect(translate("submit-jobs", ID, [stored])).toMatchObject({
      command: "true",
      image: "alpine",
    });
    expect(translate("submit-jobs", ID, [jobWith({ spec: {} })])).toHaveProperty(
      "image",
      undefined,
    );
    expect(translate("submit-jobs", ID)).toMatchObject({ command: ID, createdAtMs: 0 });
  });
});

const RAN = { startedAt: 10, finishedAt: 30 };
const OUT = { stream: 1, text: "out\n", offset: 0 };
const ERR = { stream: 2, text: "first\nlast\n", offset: 4 };
const LOST = `3 earlier bytes are not shown: nl logs ${ID}`;

test.each<[DeepPartial<Job>, readonly Chunk[], string, string]>([
  [{ detail: "no node" }, [OUT], "", "no node"],
  [{ attempts: [{ startedAt: 0 }] }, [OUT], "", ""],
  [{ attempts: [{ startedAt: 1 }] }, [OUT, ERR], "out\n", "first\nlast\n"],
  [{ ...RAN, state: "failed", exitCode: 3 }, [OUT, ERR], "out\n", "first\nlast\nexit code 3"],
  [{ ...RAN, state: "failed", detail: "timed out" }, [OUT], "out\n", "timed out"],
  [RAN, [{ ...OUT, offset: 3 }], "out\n", LOST],
  [RAN, [{ ...OUT, skippedBytes: 3 }], "out\n", LOST],
  [RAN, ["forbidden"], "", ""],
  [RAN, [OUT, "no_leader"], "out\n", "the node is down"],
])(
  "the output of a job comes with what went wrong, case %#",
  async (fields, chunks, text, error) => {
    const read = await readOutputBytes(clusterWith([], chunks), jobWith(fields));

    expect([read.output.toString(), read.error]).toEqual([text, error]);
  },
);

test.each<[DeepPartial<Job>, string, object | undefined]>([
  [{ state: "running", startedAt: 10 }, "", undefined],
  [{ ...RAN, state: "completed" }, "", { success: true, durationMs: 20 }],
  [{ ...RAN, state: "failed", exitCode: 3 }, "exit code 3: last", { success: false }],
  [{ state: "failed", reason: "dependency", finishedAt: 30 }, "dependency", { durationMs: 0 }],
  [
    { reason: "backoff", attempts: [{ end: "lost" }, { detail: "timed out" }] },
    "timed out",
    undefined,
  ],
  [{ ...RAN, state: "failed", detail: "timed out" }, "timed out: last", { success: false }],
  [
    { reason: "backoff", attempts: [{ startedAt: 1, exitCode: 3 }] },
    "exit code 3: last",
    undefined,
  ],
  [{ reason: "queued", attempts: [{ end: "lost" }] }, "", undefined],
])("Conductor gets a result only for a finished job, case %#", async (fields, message, result) => {
  const job = await conductorJobWithResult(clusterWith([], [OUT, ERR]), jobWith(fields));

  expect(job.errorMessage).toBe(message);
  expect<unknown>(job.result).toEqual(result && expect.objectContaining(result));
});

test("Conductor counts only retries, and not attempts after a lost node", () => {
  const attempts = ["first", "retry", "node-lost", "retry", "retry"].map((cause) => ({ cause }));

  expect(conductorJob(jobWith({ attempts })).retryCount).toBe(3);
});

test("Conductor gets neither times nor output for what has not happened", async () => {
  const cluster = clusterWith([], [OUT]);
  const reading = spyOn(cluster.api, "readOutput");

  const job = await conductorJobWithResult(cluster, jobWith({ startedAt: 10 }));

  expect([job.startedAt, job.completedAt]).toEqual([new Date(10), undefined]);
  expect(reading).not.toHaveBeenCalled();
});

const TYPED = { labels: { [TYPE_LABEL]: "t" }, stdin: btoa("input") };
const PAYLOAD = { path: "/work/payload", content: btoa("file"), executable: true };

test.each<[DeepPartial<Job>["spec"], string]>([
  [undefined, ""],
  [TYPED, "input"],
  [{ ...TYPED, files: [{ path: "/a" }, PAYLOAD] }, "file"],
  [{ ...TYPED, files: [{ path: "/a" }] }, "input"],
  [{ ...TYPED, files: [{ path: "/a", executable: true }] }, `nl:payload-of:${ID}`],
  [{ ...TYPED, stdin: REDACTED }, `nl:payload-of:${ID}`],
  [{ ...TYPED, upload: "hash" }, `nl:payload-of:${ID}`],
  [{ ...TYPED, upload: "hash", labels: {} }, "input"],
])("Conductor gets a job's payload, or a reference to it, case %#", (spec, payload) => {
  expect(conductorJob(jobWith({ spec })).payload.toString()).toBe(payload);
});
