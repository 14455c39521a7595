import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import type { Result } from "../../engine/lib/result.ts";
import { type AttemptId, attemptId, type JobId } from "../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../engine/model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import type {
  Lease,
  StopReason,
  TaskHost,
  TaskHostError,
  TaskHostEvent,
  TaskRequest,
  TaskStatus,
  Turn,
} from "../../engine/platform/task-host.ts";

/** A task host and what a test needs around it; one for each test. */
export type TaskHostWorld = {
  /** A connection of a new agent to the host. */
  connect(): TaskHost;
  /** On the host's clock that counts suspend. */
  bootMillis(): number;
  /** Only then is an upper bound on elapsed time independent of the machine. */
  readonly hasVirtualTime?: boolean;
  /** Advances time until the condition holds. Rejects after a timeout. */
  until(holds: () => boolean): Promise<void>;
  /** A command that ends by itself with this code, soon. */
  readonly exits: (code: number) => readonly string[];
  /** A command that runs until it is stopped. */
  readonly runsOn: readonly string[];
  tearDown(): Promise<void>;
};

/** One agent's view of its task host. */
export class Agent {
  readonly events: TaskHostEvent[] = [];
  readonly tasks = new Map<AttemptId, TaskStatus>();
  readonly #host: TaskHost;
  readonly #world: TaskHostWorld;

  constructor(world: TaskHostWorld) {
    this.#world = world;
    this.#host = world.connect();
    this.#host.start((event) => {
      this.events.push(event);
      if (event.kind === "task") this.tasks.set(event.task.attemptId, event.task);
    });
  }

  listed(): Promise<void> {
    return this.#world.until(() => this.events.some(({ kind }) => kind === "listed"));
  }

  start(request: TaskRequest): Promise<Result<void, TaskHostError>> {
    return new Promise((done) => this.#host.startTask(request, done));
  }

  startInTurn(request: TaskRequest, turn: Turn): Promise<void> {
    return new Promise((done) => this.#host.startInTurn(request, turn, () => done()));
  }

  stop(
    id: AttemptId,
    reason: StopReason,
    graceMillis = 1000,
  ): Promise<Result<void, TaskHostError>> {
    const stop = { attemptId: id, reason, graceMillis };
    return new Promise((done) => this.#host.stopTask(stop, done));
  }

  remove(id: AttemptId): Promise<Result<void, TaskHostError>> {
    return new Promise((done) => this.#host.removeTask(id, done));
  }

  /** Grants a lease that lasts a whole test, unless the test overrides the times. */
  renew(lease: Partial<Lease> = {}): void {
    const sentAtBootMillis = this.#world.bootMillis();
    this.#host.renewLease({
      sentAtBootMillis,
      termAfterMillis: 120_000,
      killAfterMillis: 130_000,
      servers: [],
      ...lease,
    });
  }

  async phase(id: AttemptId, phase: TaskStatus["phase"]): Promise<TaskStatus> {
    await this.#world.until(() => this.tasks.get(id)?.phase === phase);
    const task = this.tasks.get(id);
    if (task === undefined) throw new Error("the task was just there");
    return task;
  }

  disconnect(): void {
    this.#host.stop();
  }
}

let requestCount = 0;

export function taskRequest(
  command: readonly string[],
  spec: Partial<JobSpec> = {},
): TaskRequest & { readonly attemptId: AttemptId } {
  requestCount += 1;
  const jobId = `host${`${process.pid}`.padStart(8, "0").slice(-8)}` as JobId;
  return {
    attemptId: attemptId(jobId, requestCount),
    fence: requestCount,
    clusterId: "testcluster",
    principal: "user/alice",
    spec: { ...SPEC_DEFAULTS, name: "", image: "", env: {}, labels: {}, ...spec, command },
  };
}

/** What every task host promises (`engine/platform/task-host.ts`). */
export function taskHostContract(name: string, create: () => Promise<TaskHostWorld>): void {
  describe(`the ${name} task host`, () => {
    let world: TaskHostWorld;
    let agent: Agent;
    beforeEach(async () => {
      world = await create();
      agent = new Agent(world);
      await agent.listed();
    });
    afterEach(async () => {
      agent.disconnect();
      await world.tearDown();
    });
    const inWorld = () => ({ world, agent });

    runsTasks(inWorld);
    startsInTurn(inWorld);
    stopsTasks(inWorld);
    fences(inWorld);
    notifiesAgents(inWorld);
  });
}

type InWorld = () => { readonly world: TaskHostWorld; readonly agent: Agent };

function runsTasks(inWorld: InWorld): void {
  test("runs a task to its own end", async () => {
    const { world, agent } = inWorld();
    const request = taskRequest(world.exits(3));
    agent.renew();

    const accepted = await agent.start(request);

    expect(accepted.ok).toBe(true);
    const { end, exitCode, fence, startedAt, finishedAt } = await agent.phase(
      request.attemptId,
      "exited",
    );
    expect({ end, exitCode, fence }).toEqual({ end: "exited", exitCode: 3, fence: request.fence });
    expect(finishedAt ?? 0).toBeGreaterThanOrEqual(startedAt ?? Number.POSITIVE_INFINITY);
  });

  test("starting an attempt again changes nothing, before and after its end", async () => {
    const { world, agent } = inWorld();
    const request = taskRequest(world.exits(3));
    agent.renew();

    await agent.start(request);
    const again = await agent.start(request);
    const first = await agent.phase(request.attemptId, "exited");
    const later = await agent.start(request);
    const other = taskRequest(world.exits(0));
    await agent.start(other);
    await agent.phase(other.attemptId, "exited");

    expect([again.ok, later.ok]).toEqual([true, true]);
    expect(agent.tasks.get(request.attemptId)).toEqual(first);
  });

  test("forgets a finished task on request", async () => {
    const { world, agent } = inWorld();
    const request = taskRequest(world.exits(0));
    agent.renew();
    await agent.start(request);
    await agent.phase(request.attemptId, "exited");

    expect((await agent.remove(request.attemptId)).ok).toBe(true);
    expect((await agent.remove(request.attemptId)).ok).toBe(true);

    const later = new Agent(world);
    await later.listed();
    expect(later.tasks.has(request.attemptId)).toBe(false);
    later.disconnect();
  });
}

function startsInTurn(inWorld: InWorld): void {
  /** One slot, which a running task holds. */
  async function behindRunningTask() {
    const { world, agent } = inWorld();
    const [holder, queued] = [taskRequest(world.runsOn), taskRequest(world.runsOn)];
    agent.renew();
    await agent.start(holder);
    await agent.phase(holder.attemptId, "running");
    return { world, agent, holder, queued, turn: { ahead: [holder.attemptId], slots: 1 } };
  }

  /** Queues two attempts and ends the task ahead. On a stalled machine their wait expires. */
  async function endTaskAhead(roundsLeft = 10) {
    const { agent, holder, queued, turn } = await behindRunningTask();
    const last = taskRequest(inWorld().world.runsOn);
    const calls = [
      agent.startInTurn(queued, turn),
      agent.startInTurn(last, { ...turn, ahead: [holder.attemptId, queued.attemptId] }),
    ];
    await agent.stop(holder.attemptId, "cancelled", 0);
    await Promise.all(calls);
    if (agent.tasks.has(queued.attemptId)) return { agent, holder, queued, last };
    if (roundsLeft === 0) throw new Error("no queued attempt was started");
    return endTaskAhead(roundsLeft - 1);
  }

  test("starts a queued attempt when the task ahead of it ends, and not the one behind it", async () => {
    const { agent, holder, queued, last } = await endTaskAhead();

    const { finishedAt } = await agent.phase(holder.attemptId, "exited");
    const { startedAt } = await agent.phase(queued.attemptId, "running");
    expect(startedAt ?? 0).toBeGreaterThanOrEqual(finishedAt ?? Number.POSITIVE_INFINITY);
    expect(agent.tasks.has(last.attemptId)).toBe(false);
  });

  test("a start that waits for its turn does not outlive its agent", async () => {
    const { world, agent, holder, queued, turn } = await behindRunningTask();
    void agent.startInTurn(queued, turn);
    // Calls keep their order, so the host has the start by the time that this one returns.
    await agent.start(holder);
    agent.disconnect();

    const next = new Agent(world);
    await next.listed();
    await next.stop(holder.attemptId, "cancelled", 0);
    await next.phase(holder.attemptId, "exited");

    expect((await next.remove(holder.attemptId)).ok).toBe(true);
    expect(next.tasks.has(queued.attemptId)).toBe(false);
    next.disconnect();
  });
}

function stopsTasks(inWorld: InWorld): void {
  test.each([
    ["cancelled", "cancelled"],
    ["drain", "drained"],
    ["lease", "lease-lost"],
  ] as const)("a task stopped with the reason %s ends as %s", async (reason, end) => {
    const { world, agent } = inWorld();
    const request = taskRequest(world.runsOn);
    agent.renew();
    await agent.start(request);
    await agent.phase(request.attemptId, "running");

    expect((await agent.stop(request.attemptId, reason)).ok).toBe(true);

    expect((await agent.phase(request.attemptId, "exited")).end).toBe(end);
  });

  test("an unknown or finished task counts as stopped", async () => {
    const { world, agent } = inWorld();
    const request = taskRequest(world.exits(0));
    agent.renew();
    await agent.start(request);
    await agent.phase(request.attemptId, "exited");

    const ended = await agent.stop(request.attemptId, "cancelled");
    const unknown = await agent.stop("nobodyknows0.1" as AttemptId, "cancelled");

    expect([ended.ok, unknown.ok]).toEqual([true, true]);
    expect(agent.tasks.get(request.attemptId)?.end).toBe("exited");
  });

  test("the first stop reason is kept", async () => {
    const { world, agent } = inWorld();
    const request = taskRequest(world.runsOn);
    agent.renew();
    await agent.start(request);
    await agent.phase(request.attemptId, "running");

    await agent.stop(request.attemptId, "cancelled");
    await agent.stop(request.attemptId, "drain", 0);

    expect((await agent.phase(request.attemptId, "exited")).end).toBe("cancelled");
  });
}

/** A tenth of the real times. */
const SHORT = { termAfterMillis: 1500, killAfterMillis: 2500 };

function fences(inWorld: InWorld): void {
  test("rejects a start without a lease", async () => {
    const { world, agent } = inWorld();
    const request = taskRequest(world.exits(0));

    const rejected = await agent.start(request);

    expect(rejected).toMatchObject({ ok: false, error: { kind: "refused" } });
    agent.renew();
    expect((await agent.start(request)).ok).toBe(true);
  });

  test("rejects a start after the lease has expired", async () => {
    const { world, agent } = inWorld();
    agent.renew({ ...SHORT, sentAtBootMillis: world.bootMillis() - 2000 });

    const rejected = await agent.start(taskRequest(world.exits(0)));

    expect(rejected).toMatchObject({ ok: false, error: { kind: "refused" } });
  });

  test("on lease expiry, ends only the tasks that the cluster may run again", async () => {
    const { world, agent } = inWorld();
    const rerun = taskRequest(world.runsOn, { onLost: "rerun" });
    const wait = taskRequest(world.runsOn, { onLost: "wait" });
    await runUnderLease(agent, [rerun, wait]);
    const sentAt = world.bootMillis();
    agent.renew({ ...SHORT, sentAtBootMillis: sentAt });

    const { end } = await agent.phase(rerun.attemptId, "exited");

    expect(end).toBe("lease-lost");
    expect(world.bootMillis()).toBeGreaterThanOrEqual(sentAt + SHORT.termAfterMillis);
    if (world.hasVirtualTime)
      expect(world.bootMillis()).toBeLessThan(sentAt + SHORT.killAfterMillis);
    expect(agent.tasks.get(wait.attemptId)?.phase).toBe("running");
  });

  test("a lease that is renewed in time ends nothing", async () => {
    const { world, agent } = inWorld();
    const { request, expiresAt } = await renewInTime(world, agent, SHORT.termAfterMillis);

    await world.until(() => world.bootMillis() > expiresAt + 200);

    expect(agent.tasks.get(request.attemptId)?.phase).toBe("running");
  });
}

/** Replaces a task's short lease. If the machine stalls for all of it, a longer one is needed. */
async function renewInTime(world: TaskHostWorld, agent: Agent, termAfterMillis: number) {
  const request = taskRequest(world.runsOn);
  await runUnderLease(agent, [request]);
  const sentAt = world.bootMillis();
  const short = { termAfterMillis, killAfterMillis: termAfterMillis + 1000 };
  agent.renew({ ...short, sentAtBootMillis: sentAt });

  agent.renew({ sentAtBootMillis: sentAt + 1 });
  // An older answer that comes late must not shorten it.
  agent.renew({ ...short, sentAtBootMillis: sentAt - 1000 });
  // Calls keep their order, so the host has the leases by the time that this one returns.
  await agent.start(request);
  const expiresAt = sentAt + termAfterMillis;
  if (world.bootMillis() < expiresAt) return { request, expiresAt };
  return renewInTime(world, agent, 2 * termAfterMillis);
}

/** The lease under test begins after the tasks have started, however long that takes. */
async function runUnderLease(
  agent: Agent,
  requests: readonly ReturnType<typeof taskRequest>[],
): Promise<void> {
  agent.renew();
  for (const request of requests) await agent.start(request);
  for (const { attemptId } of requests) await agent.phase(attemptId, "running");
}

function notifiesAgents(inWorld: InWorld): void {
  test("tasks outlive their agent, and each is reported to the next one", async () => {
    const { world, agent } = inWorld();
    const [running, finished] = [taskRequest(world.runsOn), taskRequest(world.exits(5))];
    agent.renew();
    await agent.start(running);
    await agent.start(finished);
    await agent.phase(running.attemptId, "running");
    await agent.phase(finished.attemptId, "exited");
    agent.disconnect();

    const next = new Agent(world);
    await next.listed();

    const kinds = next.events.map(({ kind }) => kind);
    expect(kinds).toEqual(["connected", "task", "task", "listed"]);
    expect(next.tasks.get(running.attemptId)?.phase).toBe("running");
    expect(next.tasks.get(finished.attemptId)).toMatchObject({ phase: "exited", exitCode: 5 });
    next.disconnect();
  });
}
