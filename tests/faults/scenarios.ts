import { writeFileSync } from "node:fs";
import type { Draw } from "../support/seeded.ts";
import type { Submission } from "./history.ts";
import { idempotencyHeader, persist, type RecordingClient } from "./recording-client.ts";
import {
  type Fields,
  TASK_COMMAND,
  TASK_RESOURCES,
  TASK_VOLUMES,
  type TaskSpec,
  taskVariables,
} from "./task-spec.ts";
import type { TestCluster } from "./test-cluster.ts";

export type Context = {
  readonly cluster: TestCluster;
  readonly client: RecordingClient;
  readonly draw: Draw;
  readonly taskSpec: TaskSpec;
  /** A new name, which starts with that of the scenario. */
  readonly request: string;
};

/** One thing that a user does, from the submission to the result. True if it reached its goal. */
export type Scenario = (context: Context) => Promise<boolean>;

export const HOOK_SECRET = "secret-of-the-webhook";
/** A project whose quota is `LIMITED_JOBS` jobs, of which one may run. */
export const LIMITED_PROJECT = "limited";
export const LIMITED_JOBS = 2;

export const FILE_BYTES = 192 * 1024;
const MAP_ITEMS = 24;
/** An upload is kept for an hour, so new ones would accumulate for as long as a soak takes. */
const UPLOADS = 3;

export const single = (request: string, mayFail = false): Submission => ({
  request,
  units: [request],
  mayFail,
});

/** Runs a job, reads its output, and returns its id if it completed. */
export async function runJob(
  { client }: Pick<Context, "client">,
  submission: Submission,
  spec: Fields,
): Promise<string | null> {
  const job = await client.submitJob(submission, spec);
  if (job === null) return null;
  await client.read(job, "read-stale");
  return (await finishJob(client, submission.request, job)) ? job : null;
}

export async function finishJob(
  client: RecordingClient,
  request: string,
  job: string,
): Promise<boolean> {
  if ((await client.waitJob(request, job))?.state !== "completed") return false;
  await client.readOutput(job);
  return true;
}

export const retry: Scenario = async (context) => {
  const { request, draw, taskSpec } = context;
  const retries = { count: 1, backoff: "200ms" };
  const spec = taskSpec({ request, beats: 1 + draw(4), failures: draw(2) }, { retries });
  return (await runJob(context, single(request), spec)) !== null;
};

export const once: Scenario = async (context) => {
  const { request, draw, taskSpec } = context;
  const spec = taskSpec({ request, beats: draw(3), repeats: "once" });
  return (await runJob(context, single(request, true), spec)) !== null;
};

/** The cancellation races with the end of the task. */
export const cancel: Scenario = async ({ client, request, draw, taskSpec }) => {
  const job = await client.submitJob(single(request), taskSpec({ request, beats: draw(5) }));
  if (job === null) return false;
  await Bun.sleep(draw(1_500));
  await client.call({ name: "cancel", job }, { method: "POST", path: `/v1/jobs/${job}/cancel` });
  return (await client.waitJob(request, job))?.state === "cancelled";
};

/** Uses the id of a job again: for another spec, and for the same one after the job's removal. */
export const remove: Scenario = async (context) => {
  const { client, request, taskSpec } = context;
  const spec = taskSpec({ request, fileBytes: FILE_BYTES });
  const job = await runJob(context, single(request), spec);
  if (job === null) return false;
  const other = { request: `${request}-other` };
  const headers = idempotencyHeader(request);
  await client.call(
    { name: "submit-conflicting", ...other },
    { method: "POST", path: "/v1/jobs", body: taskSpec(other), headers },
  );
  const path = `/v1/jobs/${job}`;
  const removed = await client.call({ name: "remove", job }, { method: "DELETE", path });
  await client.read(job);
  await client.submitJob(single(request), spec);
  return removed.outcome === "ok";
};

export const rerun: Scenario = async (context) => {
  const { client, request, taskSpec } = context;
  const job = await runJob(context, single(request), taskSpec({ request, repeats: "jobs" }));
  if (job === null) return false;
  const again = { request: `${request}-again`, units: [request], mayFail: false };
  const id = await client.submit(again, { path: `/v1/jobs/${job}/rerun`, body: {} });
  return id !== null && (await finishJob(client, again.request, id));
};

/** Submits more jobs at once than the project's quota admits. */
export const quota: Scenario = async (context) => {
  const run = (_: unknown, at: number): Promise<string | null> => {
    const request = `${context.request}-${at}`;
    const labels = { project: LIMITED_PROJECT };
    const spec = context.taskSpec({ request, beats: 1, group: LIMITED_PROJECT }, { labels });
    return runJob(context, single(request), spec);
  };
  return (await Promise.all(Array.from({ length: LIMITED_JOBS + 1 }, run))).some(Boolean);
};

/** An upload goes to the first step, whose file fans out to an array, whose files are merged. */
export const flow: Scenario = async (context) => {
  const { client, request, draw, taskSpec } = context;
  const upload = await sendUpload(context, `upload-${draw(UPLOADS)}`);
  if (upload === null) return false;
  const [make, part, merge] = [`${request}/make`, `${request}/part`, `${request}/merge`];
  const orders = { request, repeats: "jobs", fileBytes: FILE_BYTES } as const;
  const parts = { [`${part}/0`]: "part/0/file", [`${part}/1`]: "part/1/file" };
  const jobs = {
    make: taskSpec({ ...orders, step: "make", inputs: { [upload.file]: "sent" } }, upload.fields),
    part: taskSpec(
      { ...orders, step: "part", beats: draw(3), needs: make, inputs: { [make]: "make/file" } },
      { after: "make", array: 2 },
    ),
    merge: taskSpec(
      { ...orders, step: "merge", needs: `${part}/1`, inputs: parts },
      { after: "part" },
    ),
  };
  const units = [make, ...Object.keys(parts), merge];
  // A full disk or the loss of the last copy fails a step, and a rerun then does what is left.
  const id = await client.submit(
    { request, units, mayFail: true },
    { path: "/v1/flows", body: { jobs } },
  );
  const first = id === null ? null : await client.waitFlow(request, id);
  if (first === null) return false;
  const isCompleted = first.flow?.state === "completed";
  if (isCompleted && draw(3) > 0) return download(context, merge, first.steps.at(-1)?.job?.id);
  const again = { request: `${request}-again`, units, mayFail: true };
  const body = { onlyFailed: !isCompleted };
  const rerunId = await client.submit(again, { path: `/v1/flows/${id}/rerun`, body });
  const second = rerunId === null ? null : await client.waitFlow(again.request, rerunId);
  return (
    second?.flow?.state === "completed" && download(context, merge, second.steps.at(-1)?.job?.id)
  );
};

export const approval: Scenario = async ({ client, request, draw, taskSpec }) => {
  const deploy = taskSpec({ request, needsApproval: true }, { approve: "Deploy?" });
  const id = await client.submit(single(request), {
    path: "/v1/flows",
    body: { jobs: { deploy } },
  });
  if (id === null) return false;
  await Bun.sleep(500 + draw(2_000));
  const path = `/v1/jobs/${(await client.readFlow(id))?.steps[0]?.job?.id}/approve`;
  await persist(() => client.call({ name: "approve", request }, { method: "POST", path }));
  return (await client.waitFlow(request, id))?.flow?.state === "completed";
};

/** Delivers each call twice. */
export const webhook: Scenario = async ({ client, request }) => {
  const headers = { authorization: `Bearer ${HOOK_SECRET}` };
  const deliver = (): Promise<string | null> =>
    client.submit(single(request), { path: "/v1/hooks/hook", body: `${request}\n`, headers });
  const ids = [await deliver(), await deliver()];
  const job = ids.find((id) => id !== null);
  return job !== undefined && (await finishJob(client, request, job));
};

/** Through the command line, whose exit code 0 promises the output of every item. */
export const map: Scenario = async ({ cluster, request }) => {
  const items = Array.from({ length: MAP_ITEMS }, (_, at) => `${request}-${at}`);
  const { code, stdout, stderr } = await cluster.nl([
    ...["map", "-k", "--driver", "process"],
    ...["--cpu", TASK_RESOURCES.cpu, "--memory", TASK_RESOURCES.memory],
    ...TASK_VOLUMES.flatMap((volume) => ["-v", volume]),
    ...Object.entries(taskVariables({ request })).flatMap((pair) => ["-e", pair.join("=")]),
    ...["--", ...TASK_COMMAND, ":::", ...items],
  ]);
  writeFileSync(cluster.lab.path("evidence", "map.log"), `${request}: ${code}\n${stderr}`, {
    flag: "a",
  });
  if (code !== 0) return false;
  const expected = items.map((item) => `item ${item}\n`).join("");
  cluster.history.record({ kind: "printed", text: stdout, expected });
  return true;
};

async function sendUpload({ cluster, client }: Context, file: string) {
  const content = `${file}\n`.repeat(4_000);
  cluster.history.record({ kind: "wrote", file, hash: sha256(content) });
  const body = await archiveOnce(file, content);
  const upload = sha256(body);
  const sent = await client.persist({ method: "POST", path: `/v1/uploads/${upload}`, body });
  return sent.outcome === "ok" ? { file, fields: { upload } } : null;
}

/** An archive has the time of its creation, which would change its hash. */
const archives = new Map<string, Promise<Uint8Array>>();

function archiveOnce(file: string, content: string): Promise<Uint8Array> {
  const archive = archives.get(file) ?? new Bun.Archive({ sent: content }).bytes();
  archives.set(file, archive);
  return archive;
}

async function download({ cluster }: Context, file: string, job = ""): Promise<boolean> {
  const path = `/v1/jobs/${job}/artifacts/file`;
  const response = await cluster.api.send({ method: "GET", path });
  if (response.outcome !== "ok") return false;
  cluster.history.record({ kind: "received", file, hash: sha256(response.body) });
  return true;
}

const sha256 = (data: string | Uint8Array): string => Bun.CryptoHasher.hash("sha256", data, "hex");
