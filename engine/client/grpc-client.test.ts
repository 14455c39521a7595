import { afterEach, describe, expect, jest, spyOn, test } from "bun:test";
import { connect, createServer, type Server } from "node:net";
import { ClusterStatus } from "../../proto/gen/nl/v1/cluster.ts";
import { GetJobResponse } from "../../proto/gen/nl/v1/jobs.ts";
import type { WatchFrame, WatchRequest } from "../../proto/gen/nl/v1/watch.ts";
import { nlError } from "../model/error-code.ts";
import type { WatchEvent } from "./client.ts";
import { type FakeBehaviour, FakeServers, statusOf } from "./testing/fake-server.ts";
import { jobId, spec } from "./testing/submission.ts";
import { FULL_MILLIS_MAX } from "./unary-calls.ts";

const servers = new FakeServers();
const silent: Server[] = [];
afterEach(async () => {
  jest.useRealTimers();
  await servers.stop();
  for (const server of silent.splice(0)) server.close();
});

const accepting = (): FakeBehaviour & { readonly seen: unknown[] } => {
  const seen: unknown[] = [];
  return {
    seen,
    unary: (request) => {
      seen.push(request);
      return { value: { jobId, index: 7, existed: false } };
    },
  };
};

/** A port with no listener. */
async function deadAddress(): Promise<string> {
  const server = await servers.start({});
  await server.kill();
  return server.address;
}

/** Accepts connections and never responds, like a frozen process. */
function frozenAddress(): Promise<string> {
  const server = createServer((socket) => {
    socket.on("error", () => socket.destroy());
  });
  silent.push(server);
  return new Promise((resolve) => {
    server.listen(0, "127.0.0.1", () => {
      const address = server.address();
      resolve(`127.0.0.1:${typeof address === "object" ? address?.port : 0}`);
    });
  });
}

/** A generous timeout for calls that should finish much sooner. */
const LONG_MILLIS = 60_000;

/** A call that waits for any timer then never returns. */
const stopTime = (): void => void jest.useFakeTimers();

async function until(reached: () => boolean): Promise<void> {
  const giveUpAt = performance.now() + 50_000;
  while (!reached()) {
    if (performance.now() > giveUpAt) throw new Error("it did not happen within 50 s");
    await Bun.sleep(5);
  }
}

describe("a call", () => {
  test("skips an address with no listener immediately and does not try it again", async () => {
    const good = await servers.start(accepting());
    const client = await servers.client([await deadAddress(), good.address]);
    stopTime();

    const first = await client.submitJob({ jobId, spec });
    const second = await client.submitJob({ jobId, spec });

    expect([first.ok, second.ok]).toEqual([true, true]);
  });

  test("skips a frozen node", async () => {
    const good = await servers.start(accepting());
    const client = await servers.client([await frozenAddress(), good.address]);

    const answer = await client.submitJob({ jobId, spec });

    expect(answer.ok).toBe(true);
  });

  test("fails quickly with the addresses and the connection error if no node is reachable", async () => {
    const address = await deadAddress();
    const client = await servers.client([address], LONG_MILLIS);
    stopTime();

    const answer = await client.getStatus();

    expect(answer).toMatchObject({ ok: false, error: { code: "unreachable" } });
    expect(JSON.stringify(answer)).toContain(address);
  });

  test("is retried while a node is not accepting new connections", async () => {
    const { address } = await servers.start(accepting());
    const port = Number(address.split(":")[1]);
    let turnedAway = 0;
    const listener = createServer((socket) => {
      socket.on("error", () => socket.destroy());
      if (turnedAway++ < 3) {
        socket.destroy();
        return;
      }
      const inner = connect(port, "127.0.0.1");
      inner.on("error", () => socket.destroy());
      socket.pipe(inner).pipe(socket);
    });
    silent.push(listener);
    await new Promise<void>((done) => listener.listen(0, "127.0.0.1", done));
    const bound = listener.address();
    const client = await servers.client([
      `127.0.0.1:${typeof bound === "object" ? bound?.port : 0}`,
    ]);

    expect(await client.submitJob({ jobId, spec })).toMatchObject({ ok: true });
  });

  test("to a node of another CA reports an untrusted certificate", async () => {
    const strangers = new FakeServers();
    const other = await strangers.start(accepting());
    const client = await servers.client([other.address]);

    const answer = await client.getStatus();
    await strangers.stop();

    expect(answer).toMatchObject({ ok: false, error: { code: "unauthenticated" } });
    expect(JSON.stringify(answer)).toMatch(/certificate/i);
  });

  test("returns the server's error unchanged", async () => {
    const rejection = nlError("job_conflict", "job a exists", "take another id", 0);
    const node = await servers.start({ unary: () => rejection });
    const client = await servers.client([node.address]);

    expect(await client.submitJob({ jobId, spec })).toEqual({ ok: false, error: rejection });
  });

  test("is retried with the same id when the outcome is unknown (S11)", async () => {
    const first = accepting();
    let isFirst = true;
    const behaviour: FakeBehaviour = {
      unary: (request) => {
        first.seen.push(request);
        if (!isFirst) return { value: { jobId, index: 7, existed: true } };
        isFirst = false;
        return nlError("indefinite", "not confirmed in time");
      },
    };
    const node = await servers.start(behaviour);
    const client = await servers.client([node.address]);

    const answer = await client.submitJob({ jobId, spec });

    expect(answer).toMatchObject({ ok: true, value: { existed: true } });
    expect(first.seen).toHaveLength(2);
    expect(first.seen[0]).toEqual(first.seen[1]);
  });

  test("ends immediately if it is aborted while connecting", async () => {
    const node = await servers.start({ ...accepting(), readOutput: () => {} });
    const given = new AbortController();
    const client = await servers.client([node.address]);

    const waiting = client.waitJob(jobId, given.signal);
    const reading = Array.fromAsync(client.readOutput({ jobId, follow: true }, given.signal));
    given.abort();

    expect(await waiting).toMatchObject({ ok: false, error: { code: "timed_out" } });
    expect(await reading).toEqual([]);
  });

  test("that is not idempotent is not retried when the outcome is unknown", async () => {
    let count = 0;
    const node = await servers.start({
      unary: () => {
        count += 1;
        return nlError("indefinite", "not confirmed in time");
      },
    });
    const client = await servers.client([node.address]);

    const answer = await client.transferLeader("n2");

    expect(answer).toMatchObject({ ok: false, error: { code: "indefinite" } });
    expect(count).toBe(1);
  });

  test("that is read-only never fails as indefinite", async () => {
    let passedMillis = 0;
    const clock = spyOn(performance, "now").mockImplementation(() => Date.now() + passedMillis);
    const unary = () => {
      passedMillis += passedMillis === 0 ? 2_400 : 60_000;
      return nlError("indefinite", "not in time");
    };
    const stuck = await servers.start({ unary });
    const client = await servers.client([stuck.address], 60_000);
    servers.delays.length = 0;

    const answer = await client.getJob(jobId);
    clock.mockRestore();

    expect(servers.delays).toEqual(["unreachable"]);
    expect(answer).toMatchObject({ ok: false, error: { code: "unreachable" } });
    expect(JSON.stringify(answer)).toContain(`${stuck.address} did not respond in time`);
  });

  test("waits for a leader", async () => {
    let left = 3;
    const leaderless = await servers.start({
      unary: () =>
        left-- > 0 ? nlError("no_leader", "none") : { value: { jobId, index: 1, existed: false } },
    });
    const client = await servers.client([leaderless.address], LONG_MILLIS);

    expect((await client.submitJob({ jobId, spec })).ok).toBe(true);
  });

  test("fails long before its timeout on an overloaded cluster", async () => {
    let nowMillis = 0;
    const full = await servers.start({
      unary: () => {
        nowMillis += FULL_MILLIS_MAX / 4;
        return nlError("overloaded", "full", "", 1);
      },
    });
    const client = await servers.client([full.address], LONG_MILLIS);
    using _clock = spyOn(performance, "now").mockImplementation(() => nowMillis);

    const answer = await client.submitJob({ jobId, spec });

    expect(answer).toMatchObject({ ok: false, error: { code: "overloaded" } });
    expect(nowMillis).toBe(FULL_MILLIS_MAX);
  });

  test("fails as indefinite if an earlier try may have succeeded (S11)", async () => {
    let tries = 0;
    const node = await servers.start({
      unary: () => nlError(++tries === 1 ? "indefinite" : "low_disk", "nothing was done"),
    });
    const client = await servers.client([node.address]);

    const answer = await client.submitJob({ jobId, spec });

    expect(answer).toMatchObject({ ok: false, error: { code: "indefinite" } });
  });

  test("is retried on another node after a low-disk error", async () => {
    const full = await servers.start({ unary: () => nlError("low_disk", "3 MiB are free") });
    const good = await servers.start(accepting());
    const client = await servers.client([full.address, good.address]);
    stopTime();

    expect(await client.submitJob({ jobId, spec })).toMatchObject({ ok: true });
  });

  test("that is read-only finds new members after all configured nodes have left", async () => {
    const now = performance.now.bind(performance);
    let passedMillis = 0;
    const clock = spyOn(performance, "now").mockImplementation(() => now() + passedMillis);
    const found = { value: GetJobResponse.fromPartial({}) };
    const newcomer = await servers.start({ unary: () => found });
    const status = ClusterStatus.fromPartial({ peers: [{ address: newcomer.address }] });
    let checks = 0;
    const first = await servers.start({
      unary: (request) => {
        if ("jobId" in Object(request)) return found;
        checks += 1;
        return { value: status };
      },
    });
    const client = await servers.client([first.address]);
    await client.getJob(jobId);

    passedMillis = 60_000;
    await client.getJob(jobId);
    await until(() => checks === 1);
    await client.getJob(jobId);
    await first.kill();
    const answer = await client.getJob(jobId);
    clock.mockRestore();

    expect(answer.ok).toBe(true);
  });

  test("does not start a last try whose timeout would make the outcome unknown", async () => {
    const now = performance.now.bind(performance);
    let passedMillis = 0;
    const clock = spyOn(performance, "now").mockImplementation(() => now() + passedMillis);
    const node = await servers.start({
      unary: () => {
        if (passedMillis > 0) return null; // It waits for a leader for longer than is left.
        passedMillis = 20_000;
        return nlError("no_leader", "none");
      },
    });
    const client = await servers.client([node.address], 39_000);

    const answer = await client.submitJob({ jobId, spec });
    clock.mockRestore();

    expect(answer).toMatchObject({ ok: false, error: { code: "no_leader" } });
  });

  test("that waits for a job survives a leaderless period, like a submission", async () => {
    const now = performance.now.bind(performance);
    let passedMillis = 0;
    const clock = spyOn(performance, "now").mockImplementation(() => now() + passedMillis);
    const over = GetJobResponse.fromPartial({ job: { id: jobId, state: "completed" } });
    const node = await servers.start({
      unary: () => {
        if (passedMillis > 10_000) return { value: over };
        passedMillis += 2_400;
        return nlError("no_leader", "none");
      },
    });
    const client = await servers.client([node.address], 60_000);

    const answer = await client.waitJob(jobId, new AbortController().signal);
    clock.mockRestore();

    expect(answer).toMatchObject({ ok: true, value: { state: "completed" } });
  });

  test("reports the cause of prolonged retries once per outage", async () => {
    const now = performance.now.bind(performance);
    let passedMillis = 0;
    const clock = spyOn(performance, "now").mockImplementation(() => now() + passedMillis);
    let tries = 0;
    const node = await servers.start({
      unary: () => {
        passedMillis += 2_400;
        if (++tries % 3 !== 0) return nlError("no_leader", "none");
        return { value: { jobId, index: 1, existed: false } };
      },
    });
    const client = await servers.client([node.address], 60_000);
    servers.delays.length = 0;

    await client.submitJob({ jobId, spec });
    await client.submitJob({ jobId, spec });
    clock.mockRestore();

    expect(tries).toBe(6);
    expect(servers.delays).toEqual(["no_leader", "no_leader"]);
  });

  test("that waits for a job ends immediately if it is aborted before it is sent", async () => {
    const node = await servers.start({ unary: () => null });
    const client = await servers.client([node.address]);
    const givenUp = new AbortController();

    const waiting = client.waitJob(jobId, givenUp.signal);
    givenUp.abort();

    expect(await waiting).toMatchObject({ ok: false, error: { code: "timed_out" } });
  });

  test("or stream on a closed client ends immediately without reconnecting", async () => {
    const node = accepting();
    const client = await servers.client([(await servers.start(node)).address]);
    const stream = client.submitStream();
    client.close();

    const answers = [await client.getStatus(), await stream.submit({ jobId, spec })];

    expect(answers).toMatchObject([
      { ok: false, error: { code: "unreachable" } },
      { ok: false, error: { code: "unreachable" } },
    ]);
    expect(node.seen).toEqual([]);
  });

  test("follows a leader hint once the leader is connected", async () => {
    const leader = accepting();
    const leading = await servers.start(leader);
    let relayedCount = 0;
    const relay = await servers.start({
      unary: () => {
        relayedCount += 1;
        return { value: { jobId, index: 1, existed: false }, leader: leading.address };
      },
    });
    const client = await servers.client([relay.address]);

    servers.leaders.length = 0;
    while (leader.seen.length === 0) await client.submitJob({ jobId, spec });
    const relayed = relayedCount;
    for (let i = 0; i < 3; i++) await client.submitJob({ jobId, spec });

    // The call after the hint did not wait for the handshake.
    expect(relayed).toBeGreaterThan(1);
    expect(relayedCount).toBe(relayed);
    expect(leader.seen).toHaveLength(4);
    expect(servers.leaders).toEqual([leading.address]);
  });
});

describe("a watch", () => {
  const options = { jobs: true, nodes: false, status: false, jobId: "", finishedLimit: 0 };
  const hello = (nodeId: string, addresses: string[] = []): WatchFrame => ({
    revision: "",
    kind: { $case: "hello", value: { nodeId, clusterName: "c", addresses } },
  });
  const snapshot = (revision: string): WatchFrame => ({
    revision,
    kind: {
      $case: "snapshot",
      value: { jobs: [], nodes: [], done: true, totalJobs: 0 },
    },
  });

  test("resumes at its revision on a discovered node", async () => {
    const requests: WatchRequest[] = [];
    const other = await servers.start({
      watch: (call) => {
        requests.push(call.request);
        call.write(hello("n2"));
      },
    });
    const first = await servers.start({
      watch: (call) => {
        requests.push(call.request);
        call.write(hello("n1", [other.address]));
        call.write(snapshot("12.3"));
      },
    });
    const client = await servers.client([first.address]);
    const events: WatchEvent[] = [];

    const watching = client.watch(options, (event) => {
      events.push(event);
      if (event.kind === "snapshot") void first.kill();
    });
    await until(() => events.some((event) => event.kind === "attached" && event.nodeId === "n2"));
    watching.stop();

    expect(requests.map(({ sinceRevision }) => sinceRevision)).toEqual(["", "12.3"]);
    expect(events.map((event) => event.kind)).toEqual([
      "connecting",
      "attached",
      "snapshot",
      "lost",
      "connecting",
      "attached",
    ]);
  });

  test("switches away from a node that stops responding", async () => {
    const mute = await servers.start({ watch: (call) => call.write(hello("n1")) });
    const other = await servers.start({ watch: (call) => call.write(hello("n2")) });
    const client = await servers.client([mute.address, other.address]);
    const events: WatchEvent[] = [];

    const watching = client.watch(options, (event) => events.push(event));
    await until(() => events.some((event) => event.kind === "attached" && event.nodeId === "n2"));
    watching.stop();

    expect(events.some((event) => event.kind === "lost")).toBe(true);
  });

  test("restarts with a first snapshot frame after a resync", async () => {
    const node = await servers.start({
      watch: (call) => {
        call.write(hello("n1"));
        call.write(snapshot("5.0"));
        call.write({ revision: "", kind: { $case: "resync", value: { reason: "slow" } } });
        call.write(snapshot("9.0"));
      },
    });
    const client = await servers.client([node.address]);
    const events: WatchEvent[] = [];

    const watching = client.watch(options, (event) => events.push(event));
    await until(() => events.filter((event) => event.kind === "snapshot").length === 2);
    watching.stop();

    expect(events.filter((event) => event.kind === "snapshot").map(({ first }) => first)).toEqual([
      true,
      true,
    ]);
  });

  test("stops retrying when access is denied", async () => {
    const rejection = nlError("forbidden", "not for you");
    const node = await servers.start({ watch: (call) => call.emit("error", statusOf(rejection)) });
    const client = await servers.client([node.address]);
    const events: WatchEvent[] = [];

    client.watch(options, (event) => events.push(event));
    await until(() => events.some((event) => event.kind === "refused"));

    expect(events.at(-1)).toEqual({ kind: "refused", error: rejection });
  });
});
