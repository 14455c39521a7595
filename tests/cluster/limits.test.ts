import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { z } from "zod";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import {
  type LimitDocument,
  limitDocument,
  TEMPLATE_NAME,
} from "./harness/limits/limit-documents.ts";
import { limitNotification } from "./harness/limits/limit-notifications.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { send } from "./harness/processes.ts";
import { until } from "./harness/until.ts";

/**
 * No document stops or stalls an agent. `NL_TEST_DOCUMENTS` sets how many are generated, and
 * `NL_TEST_SEED` the seed of the first.
 */

const COUNT = Number(process.env["NL_TEST_DOCUMENTS"] ?? (runsTier("release") ? 200 : 24));
const FIRST_SEED = Number(process.env["NL_TEST_SEED"] ?? 1);

/** CPU time of the agent's event loop from one response to the next, so that load does not count. */
const BUSY_MILLIS_MAX = 1_000;
/** The CPU time of the computation in `slowdown` on a machine for which that limit is meant. */
const REFERENCE_MILLIS = 100;
/** An agent that exceeds this is killed, as a container's limit would do. */
const MEMORY_BYTES_MAX = 1024 * 1024 * 1024;
const MEMORY_POLL_MILLIS = 50;
/** `USER_HZ` is 100 on every Linux platform. */
const TICK_MILLIS = 10;

// The limits are meant for the runtime settings that users have.
const lab = new Lab({ runtime: {} });
const cluster = await LocalCluster.allocate(lab, "limits");
const messages = lab.path("messages");
const agent = { pid: 0, address: "", token: "", busyMillis: 0 };
/** The longest time for which the current document kept the agent busy, and the call that ended it. */
let longest = { millis: 0, call: "" };
let memoryWatch: Timer | undefined;

beforeAll(async () => {
  const notifyCommand = lab.path("notify");
  writeFileSync(messages, "");
  writeFileSync(notifyCommand, `#!/bin/sh\ncat >>${messages}\n`, { mode: 0o755 });
  // Jobs of this cluster have a sandbox but no Docker.
  await cluster.nl(["up", "--nodes", "1", "--port-base", `${cluster.portBase}`], {
    env: { DOCKER_HOST: "tcp://127.0.0.1:1", NL_NOTIFY_COMMAND: notifyCommand },
  });
  const status = await cluster.client().getStatus();
  agent.pid = cluster.agentPid("n1");
  agent.address = status.ok ? status.value.webAddress : "";
  agent.token = (await cluster.nl(["token", "create"])).stdout.trim();
  memoryWatch = setInterval(() => {
    if (peakMemoryBytes() > MEMORY_BYTES_MAX) send(agent.pid, "SIGKILL");
  }, MEMORY_POLL_MILLIS);
});

afterAll(async () => {
  clearInterval(memoryWatch);
  cluster.closeClients();
  await lab.close();
});

const seeds = Array.from({ length: COUNT }, (_, at) => FIRST_SEED + at);

test.each(seeds)("document %d is rejected, starts, or fails with a cause", async (seed) => {
  const document = limitDocument(seed);
  agent.busyMillis = busyMillis();
  longest = { millis: 0, call: "" };

  const jobIds = await submit(document);

  const [first] = jobIds;
  try {
    if (first !== undefined) await until("a task starts, or fails", () => hasOutcome(first));
  } finally {
    await Promise.all(jobIds.map((id) => call("POST", `jobs/${id}/cancel`)));
    await until("every job has finished", isIdle);
  }
  expectNoStall();
  expect(peakMemoryBytes()).toBeWithin(1, MEMORY_BYTES_MAX);
});

test.each(seeds.slice(0, Math.ceil(COUNT / 6)))(
  "notification %d is masked and sent",
  async (seed) => {
    const { secrets, job } = limitNotification(seed);
    for (const [name, value] of Object.entries(secrets)) {
      expect(await cluster.nl(["secret", "set", name], { stdin: value })).toMatchObject({
        code: 0,
      });
    }
    agent.busyMillis = busyMillis();
    longest = { millis: 0, call: "" };

    const [id = ""] = await submit({ kind: "job", text: JSON.stringify(job), template: null });

    expect(id).not.toBe("");
    await until("the message is sent", async () => {
      return (await isIdle()) && readFileSync(messages, "utf8").includes(id);
    });
    await isIdle();
    expectNoStall();
    expect(peakMemoryBytes()).toBeWithin(1, MEMORY_BYTES_MAX);
  },
);

function expectNoStall(): void {
  const limit = BUSY_MILLIS_MAX * (longest.millis < BUSY_MILLIS_MAX ? 1 : slowdown());
  expect(longest.millis, `CPU time until ${longest.call}`).toBeLessThan(limit);
}

/** On a busy host, the same work costs a virtual machine several times the usual CPU time. */
function slowdown(): number {
  const rows = Array.from({ length: 20_000 }, (_, at) => ({ name: `s${at}`, after: [at] }));
  const before = busyMillis(process.pid);
  for (let round = 0; round < 20; round++) JSON.parse(JSON.stringify(rows));
  return Math.max(1, (busyMillis(process.pid) - before) / REFERENCE_MILLIS);
}

const accepted = z.union([
  z.object({ jobIds: z.array(z.string()) }).transform(({ jobIds }) => jobIds),
  z
    .object({ jobs: z.array(z.object({ jobId: z.string() })) })
    .transform(({ jobs }) => jobs.map(({ jobId }) => jobId)),
  z.object({ id: z.string() }).transform(({ id }) => [id]),
]);

/** The ids of the document's jobs; none if it is rejected. */
async function submit({ kind, text, template }: LimitDocument): Promise<readonly string[]> {
  if (template !== null && (await post(`templates/${TEMPLATE_NAME}`, template)) === null) return [];
  const isSchedule = kind === "schedule";
  const stored = await post(isSchedule ? "schedules/generated" : `${kind}s`, text);
  const started =
    stored !== null && isSchedule ? await post("schedules/generated/run", "{}") : stored;
  return started === null ? [] : accepted.parse(started);
}

/** Null if the request is rejected, which must not be an error of the server. */
async function post(path: string, body: string): Promise<unknown> {
  const { status, json } = await call("POST", path, body);
  expect(status, JSON.stringify(json).slice(0, 500)).toBeLessThan(500);
  return status < 300 ? json : null;
}

const job = z.object({
  state: z.string(),
  detail: z.string(),
  exitCode: z.number().nullable(),
  elements: z.unknown().optional(),
});

async function newestJob(query: string): Promise<z.infer<typeof job> | undefined> {
  const { json } = await call("GET", `jobs?limit=1&${query}`);
  return z.object({ jobs: z.array(job) }).parse(json).jobs[0];
}

/** For an array, one element counts. */
async function hasOutcome(id: string): Promise<boolean> {
  const whole = z.object({ job }).parse((await call("GET", `jobs/${id}`)).json).job;
  const isArray = whole.elements !== undefined;
  const one = isArray ? await newestJob(`array=${id}&state=running,completed,failed`) : whole;
  if (one?.state === "failed") return one.detail !== "" || one.exitCode !== null;
  return one?.state === "running" || one?.state === "completed";
}

const isIdle = async (): Promise<boolean> =>
  (await newestJob("state=pending,assigned,running")) === undefined;

async function call(method: string, path: string, body: string | null = null) {
  const headers = { authorization: `Bearer ${agent.token}` };
  const response = await fetch(`${agent.address}/v1/${path}`, { method, headers, body });
  const json: unknown = await response.json();
  const millis = busyMillis() - agent.busyMillis;
  agent.busyMillis += millis;
  if (millis > longest.millis) longest = { millis, call: `${method} ${path}` };
  return { status: response.status, json };
}

function busyMillis(pid = agent.pid): number {
  const stat = readFileSync(`/proc/${pid}/task/${pid}/stat`, "utf8");
  const [user, system] = stat.slice(stat.lastIndexOf(")")).split(" ").slice(12, 14);
  return (Number(user) + Number(system)) * TICK_MILLIS;
}

/** Zero if the agent has exited. */
function peakMemoryBytes(): number {
  try {
    const status = readFileSync(`/proc/${agent.pid}/status`, "utf8");
    return Number(/^VmHWM:\s*(\d+)/m.exec(status)?.[1] ?? 0) * 1024;
  } catch {
    return 0;
  }
}
