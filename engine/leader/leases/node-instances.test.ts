import { describe, expect, test } from "bun:test";
import { runsTier } from "../../../tests/support/tier.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { NOBODY, type NodeId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { INSTANCE_IS_COPY, INSTANCE_LABEL, INSTANCE_MUST_WAIT } from "../../model/node/instance.ts";
import { BOOT_LABEL } from "../../model/node/machine-id.ts";
import type { Done } from "../../platform/completion.ts";
import type { Orders } from "../../platform/leader-calls.ts";
import { NODE_HEALTH } from "../../state/events/node-health.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specWith } from "../../state/testing/test-cluster.ts";
import { LedCluster, numbered, registration } from "../testing/led-cluster.ts";

const W1 = "w1" as NodeId;
const [RECORDED, ROUTER] = ["10.0.0.2", "10.0.0.1"];
const IDLE = { memoryUsedBytes: 0, cpuUsedMillis: 0, version: "", lowDisk: false, queued: [] };

/** The calls of one instance of w1. */
class Instance {
  readonly #cluster: LedCluster;
  readonly #boot: string;
  readonly #instance: string;
  readonly #source: string;
  #challenge: string | undefined;

  constructor(cluster: LedCluster, boot: string, { source = ROUTER } = {}) {
    this.#cluster = cluster;
    this.#source = source;
    this.#boot = boot;
    this.#instance = `${boot} directory`;
  }

  register(): string {
    const instance = { [INSTANCE_LABEL]: this.#instance };
    const labels = { [BOOT_LABEL]: this.#boot, ...instance };
    const worker = { peerId: NOBODY, roles: ["worker"], labels } as const;
    const node = { ...registration(W1), ...worker };
    const origin = { source: this.#source, recorded: [RECORDED] };
    const { duties } = this.#cluster.leading();
    const answer = this.#call((done) => duties.register(node, done, origin));
    return answer.ok ? "registered" : answer.error.code;
  }

  /** Returns the seconds until it is registered. */
  keepRegistering(): number {
    const { world } = this.#cluster;
    const startMillis = world.clock.monotonicMillis();
    for (let tries = 0; tries < 200 && this.register() === INSTANCE_MUST_WAIT; tries++);
    expect(this.register()).toBe("registered");
    return Math.floor((world.clock.monotonicMillis() - startMillis) / 1_000);
  }

  /** Null if it is rejected. */
  beat(caller: "agent" | "task host" = "agent"): Orders | null {
    const answer = this.#call<Orders>((done) => this.send(caller, 0, done));
    if (answer.ok && caller === "agent") this.#challenge = answer.value.challenge;
    return answer.ok ? answer.value : null;
  }

  hostAnswer(): string {
    const answer = this.#call<Orders>((done) => this.send("task host", 0, done));
    return answer.ok ? "orders" : answer.error.code;
  }

  send(caller: "agent" | "task host", waitMillis: number, done: Done<Orders, NlError>): void {
    const agent = caller === "agent" ? { ...IDLE, waitMillis, challenge: this.#challenge } : null;
    const beat = { nodeId: W1, instance: this.#instance, source: this.#source, tasks: [], agent };
    this.#cluster.leading().duties.holdTasks(beat, done);
  }

  #call<T>(send: (done: Done<T, NlError>) => void): Result<T, NlError> {
    const answers: Result<T, NlError>[] = [];
    send((answer) => answers.push(answer));
    this.#cluster.world.advance(200);
    if (answers[0] === undefined) throw new Error("the leader has not answered");
    return answers[0];
  }
}

function running(options = {}) {
  const cluster = new LedCluster(3);
  const first = new Instance(cluster, "first", options);
  first.register();
  first.beat();
  return { cluster, first, second: new Instance(cluster, "second") };
}

function submit(cluster: LedCluster, change: Partial<JobSpec> = {}): void {
  const spec = encodeSpec(specWith({ driver: "plain", ...change }));
  const body = { kind: "submit-jobs", jobs: [{ jobId: numbered(1), spec }] } as const;
  cluster.leader().replica.propose({ principal: "user/alice:admin", body }, () => {});
  cluster.world.advance(200);
}

function changeLeader(cluster: LedCluster): void {
  const next = cluster.nodes.find((node) => node !== cluster.leader());
  if (next !== undefined) cluster.leader().replica.transferLeader(next.peerId, () => {});
  cluster.world.advance(500);
}

const hasCopy = (cluster: LedCluster) => cluster.leading().duties.contacts().get(W1)?.hasCopy;

describe("a copy", () => {
  test("gets no orders, is rejected once the original has answered, and is reported for an hour", () => {
    const { cluster, first, second } = running();

    const before = [second.register(), second.beat(), second.beat("task host")];
    const granted = [first.beat()?.granted, first.beat()?.granted];

    expect([before, granted]).toEqual([
      [INSTANCE_MUST_WAIT, null, null],
      [true, true],
    ]);
    expect(second.register()).toBe(INSTANCE_IS_COPY);
    expect(hasCopy(cluster)).toBe(true);
    if (!runsTier("release")) return;
    cluster.world.advance(3_600_000);
    expect(hasCopy(cluster)).toBe(false);
  });

  test("that was rejected replaces the original if it starts again after that has stopped", () => {
    const { first, second } = running();
    second.register();
    first.beat();
    first.beat();

    expect(second.register()).toBe(INSTANCE_IS_COPY);
    second.keepRegistering();
  });

  test("that replaces a silent original ends that one's open poll without orders", () => {
    const { cluster, first, second } = running();
    const answers: boolean[] = [];
    first.send("agent", 60_000, (answer) => answers.push(answer.ok));

    second.keepRegistering();
    submit(cluster);

    expect([answers, second.beat()?.starts.length, first.beat()]).toEqual([[false], 1, null]);
  });

  test("does not start an attempt that outlives the lease, and that the original received", () => {
    const { cluster, first, second } = running();
    submit(cluster, { onLost: "wait" });
    expect(first.beat()?.starts).toHaveLength(1);

    second.keepRegistering();

    expect(second.beat()).toMatchObject({ starts: [], declines: [{ end: "agent-fault" }] });
  });
});

describe("a newcomer at the recorded address", () => {
  function upgraded(options = {}) {
    const { cluster, first } = running(options);
    for (const { nodeId } of cluster.nodes) {
      const server = { ...registration(nodeId), roles: ["server"] } as const;
      cluster.leading().duties.register(server, () => {});
    }
    cluster.world.advance(1_000);
    return { cluster, first };
  }

  /** Returns its answer once the registered instance has shown that it runs. */
  function contest(cluster: LedCluster, first: Instance) {
    const original = new Instance(cluster, "second", { source: RECORDED });
    original.register();
    first.beat();
    first.beat();
    return { original, answer: original.register() };
  }

  test("replaces an idle copy at once, which raises an alert", () => {
    const { cluster, first } = upgraded();

    const { original } = contest(cluster, first);

    expect([first.beat(), first.register()]).toEqual([null, INSTANCE_IS_COPY]);
    expect(original.register()).toBe("registered");
    cluster.world.advance(1_000);
    expect(cluster.leader().replica.view.records(NODE_HEALTH).get(W1)?.alerts).toMatchObject([
      { kind: "copy", detail: expect.stringContaining(`the one at ${ROUTER} was stopped`) },
    ]);
  });

  test.each([["rerun"], ["wait"]] as const)(
    "does not repeat the copy's job with on_lost: %s, also under the next leader",
    (onLost) => {
      const { cluster, first } = upgraded();
      submit(cluster, { onLost });
      first.beat();
      const { original } = contest(cluster, first);

      changeLeader(cluster);

      expect(first.beat("task host")).toBeNull();
      expect(original.keepRegistering()).toBeWithin(28, 32);
      expect(original.beat()?.starts).toEqual([]);
      expect(cluster.leader().replica.view.jobs.get(numbered(1))?.state).toBe("failed");
    },
  );

  test("makes the leader tell the copy's task host, whose agent may be down", () => {
    const { cluster, first } = upgraded();
    submit(cluster, { onLost: "wait" });
    first.beat();

    const { original } = contest(cluster, first);

    expect([first.hostAnswer(), original.hostAnswer()]).toEqual([INSTANCE_IS_COPY, "refused"]);
  });

  test("is the copy if the registered instance calls from that address too", () => {
    const { cluster, first } = upgraded({ source: RECORDED });

    expect(contest(cluster, first).answer).toBe(INSTANCE_IS_COPY);
  });
});

describe("no copy:", () => {
  test("a restart registers at once, also with a live attempt", () => {
    const { cluster, first } = running();
    submit(cluster);
    first.beat();

    expect(new Instance(cluster, "first").register()).toBe("registered");
  });

  test("a reboot registers at once after an announced stop", () => {
    const { first, second } = running();

    first.beat("task host");

    expect(second.register()).toBe("registered");
  });

  test("a reboot of the leader's own machine registers at once", () => {
    const { cluster, second } = running();

    cluster.rebooted.add(W1);

    expect(second.register()).toBe("registered");
  });

  test("a power cut waits 10 s, and then starts what was assigned meanwhile", () => {
    const { cluster, second } = running();
    submit(cluster);

    expect(second.keepRegistering()).toBeWithin(9, 12);
    expect(second.beat()?.starts).toHaveLength(1);
  });

  test("a reboot during an attempt waits until the node is lost", () => {
    const { cluster, first, second } = running();
    submit(cluster);
    first.beat();

    expect(second.keepRegistering()).toBeWithin(29, 32);
    expect(hasCopy(cluster)).toBe(false);
  });

  test("calls from before a reboot prove nothing, however late they arrive", () => {
    const { cluster, first, second } = running();

    for (let i = 0; i < 10; i++) {
      expect(second.register()).toBe(INSTANCE_MUST_WAIT);
      first.send("agent", 0, () => {});
      cluster.world.advance(2_000);
    }

    second.keepRegistering();
    expect(hasCopy(cluster)).toBe(false);
  });

  test("a directory that has moved to another disk waits for the previous task host", () => {
    const { cluster, first, second } = running();
    submit(cluster);
    first.beat();

    for (let i = 0; i < 20; i++) {
      first.beat("task host");
      expect(second.register()).toBe(INSTANCE_MUST_WAIT);
      cluster.world.advance(2_000);
    }

    second.keepRegistering();
  });

  test("a new leader waits again, and accepts no challenge of the previous one", () => {
    const { cluster, first, second } = running();
    second.register();
    first.beat();
    changeLeader(cluster);
    const third = new Instance(cluster, "third");

    third.register();
    first.send("agent", 0, () => {});

    expect(third.keepRegistering()).toBeWithin(9, 12);
  });
});
