import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Client as Channel } from "@grpc/grpc-js";
import type { Submission } from "../../engine/client/client.ts";
import { newJob } from "./harness/jobs.ts";
import { Lab } from "./harness/lab.ts";
import { listAll } from "./harness/list-all.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { openChannel, type Single, submitOnce } from "./harness/submit-once.ts";
import { unreadBytes } from "./harness/unread-bytes.ts";
import { until } from "./harness/until.ts";

/** Both followers are frozen (SIGSTOP): nothing can commit, and the burst overflows the queue. */

const BURST = 3_000;
/** Many more submissions than the 256 that may wait to enter the log. */
const BURST_BYTES = 256 * 1024;
/** HTTP/2 flow control limits one connection's burst, which alone might fit in the queue. */
const CONNECTIONS = 6;
/** Much longer than the leader's timeout, so that the errors come from the leader. */
const TIMEOUT_MILLIS = 30_000;

const lab = new Lab();
const answers = new Map<Submission, Single>();
let cluster: LocalCluster;
let channels: readonly Channel[] = [];
let leader = "";
let followers: readonly string[] = [];
let cli: Awaited<ReturnType<LocalCluster["nl"]>>;

beforeAll(async () => {
  cluster = await LocalCluster.serving(lab, "serving");
  leader = await cluster.leader();
  followers = cluster.nodeIds.filter((id) => id !== leader);
  channels = Array.from({ length: CONNECTIONS }, () =>
    openChannel(cluster.addressOf(leader), cluster.clientDirectory),
  );
  const first = newJob({ run: "true" });
  await Promise.all(channels.map((channel) => submitOnce(channel, first)));

  const burst = Array.from({ length: BURST }, () => newJob({ run: "true" }));
  // Freeze the leader too until the burst has arrived, since sending speed depends on the machine.
  for (const id of cluster.nodeIds) cluster.signal(id, "SIGSTOP");
  const all = burst.map(async (job, at) => {
    const channel = channels[at % CONNECTIONS] as Channel;
    answers.set(job, await submitOnce(channel, job, TIMEOUT_MILLIS));
  });
  const port = Number(cluster.addressOf(leader).split(":")[1]);
  await until("the burst waits at the leader", () => unreadBytes(port) > BURST_BYTES);
  cluster.signal(leader, "SIGCONT");
  await Promise.all(all);
  // Not during the burst: on a slow machine, it delays the handshake until the client gives up.
  const shortTimeoutFlags = ["--addr", cluster.addressOf(leader), "--request-timeout", "6s"];
  cli = await cluster.nl(["submit", ...shortTimeoutFlags, "--", "true"]);
  for (const id of followers) cluster.signal(id, "SIGCONT");
});

afterAll(async () => {
  for (const channel of channels) channel.close();
  cluster.closeClients();
  await lab.close();
});

describe("a leader that cannot commit", () => {
  test("returns an error code for every request", () => {
    const codes = new Set([...answers.values()].map(({ code }) => code));

    expect(answers.size).toBe(BURST);
    // `no_leader` is for requests that arrive after it has stepped down.
    for (const code of codes) expect(["overloaded", "indefinite", "no_leader"]).toContain(code);
  });

  test("rejects what does not fit in the queue with RESOURCE_EXHAUSTED", () => {
    const rejected = withCode("overloaded");

    expect(rejected.length).toBeGreaterThan(0);
    expect(rejected.every(({ grpcStatus }) => grpcStatus === 8)).toBe(true);
  });

  test("fails the rest with DEADLINE_EXCEEDED and an unknown outcome on stepping down", () => {
    const open = withCode("indefinite");

    expect(open.length).toBeGreaterThan(0);
    expect(open.every(({ grpcStatus }) => grpcStatus === 4)).toBe(true);
    expect(open.every(({ message }) => /may still (happen|take effect)/.test(message))).toBe(true);
  });

  test("the command line then reports that there is no leader, and exits 5", () => {
    expect(cli.stderr).toContain("code: no_leader");
    expect(cli.code).toBe(5);
    expect(cli.stdout).toBe("");
  });
});

describe("once the followers resume", () => {
  test("the same submissions, repeated with their ids, are exactly one job each", async () => {
    const client = cluster.client();
    const again = await client.submitJobs([...answers.keys()]);
    const jobs = await listAll(client);

    expect(again.ok && again.value.filter(({ failure }) => failure !== undefined)).toEqual([]);
    const ids = jobs.map(({ id }) => id);
    expect(new Set(ids).size).toBe(ids.length);
    const known = new Set(ids);
    expect([...answers.keys()].filter(({ jobId }) => !known.has(jobId))).toEqual([]);
    // In addition to the burst: the first submission.
    expect(ids.length - BURST).toBe(1);
  });
});

const withCode = (code: string): readonly Single[] =>
  [...answers.values()].filter((answer) => answer.code === code);
