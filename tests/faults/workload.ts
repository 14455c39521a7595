import { dirname } from "node:path";
import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import type { JobRecord } from "../../engine/records/job-record.ts";
import { until } from "../cluster/harness/until.ts";
import type { Draw } from "../support/seeded.ts";
import { COUNTER, COUNTER_NAME, recordCount } from "./carried-count.ts";
import { startLongJobs } from "./long-jobs.ts";
import { NODES } from "./node-names.ts";
import { RecordingClient } from "./recording-client.ts";
import * as scenarios from "./scenarios.ts";
import { createTaskSpec, type Fields, FROM_STDIN, type TaskSpec } from "./task-spec.ts";
import { RECOVERY_MILLIS, type TestCluster } from "./test-cluster.ts";

export type WorkloadOptions = {
  readonly draw: Draw;
  /** The node that gets the most long jobs. */
  readonly doomed: string;
  /** The length of the long jobs, in half seconds. */
  readonly longBeats: number;
  /** Multiplies the pauses between scenarios and the intervals of schedules. */
  readonly slowness: number;
};

type Row = {
  readonly scenario: scenarios.Scenario;
  readonly pauseMillis: number;
  readonly needsV1?: boolean;
};

const ROWS: Readonly<Record<string, Row>> = {
  retry: { scenario: scenarios.retry, pauseMillis: 1_500 },
  once: { scenario: scenarios.once, pauseMillis: 2_500 },
  cancel: { scenario: scenarios.cancel, pauseMillis: 2_500 },
  remove: { scenario: scenarios.remove, pauseMillis: 4_000 },
  rerun: { scenario: scenarios.rerun, pauseMillis: 6_000 },
  quota: { scenario: scenarios.quota, pauseMillis: 8_000 },
  flow: { scenario: scenarios.flow, pauseMillis: 5_000 },
  map: { scenario: scenarios.map, pauseMillis: 12_000 },
  approval: { scenario: scenarios.approval, pauseMillis: 5_000, needsV1: true },
  webhook: { scenario: scenarios.webhook, pauseMillis: 3_000, needsV1: true },
};

/** A scenario skips its turn while this many of its kind wait, which eases an overloaded machine. */
const UNFINISHED_MAX = 3;
const TICK_SECONDS = 3;
const SCHEDULES = ["follower", "tick", "serial", COUNTER_NAME];

/** Users who keep a cluster busy. */
export class Workload {
  readonly client: RecordingClient;
  readonly #cluster: TestCluster;
  readonly #options: WorkloadOptions;
  readonly #taskSpec: TaskSpec;
  readonly #unfinished = new Map<string, Promise<void>>();
  readonly #succeeded = new Set<string>();
  #requests = 0;
  #hasTriggers = false;
  #isStopped = false;

  constructor(cluster: TestCluster, options: WorkloadOptions) {
    this.client = new RecordingClient(cluster.api, cluster.history);
    this.#cluster = cluster;
    this.#options = options;
    this.#taskSpec = createTaskSpec(dirname(cluster.history.path));
  }

  /** Resolves when the long jobs are running. */
  async start(): Promise<void> {
    const { doomed, longBeats: beats } = this.#options;
    await this.#define("quotas/project=serial", { running: 1 });
    const limited = { running: 1, jobs: scenarios.LIMITED_JOBS };
    await this.#define(`quotas/project=${scenarios.LIMITED_PROJECT}`, limited);
    const serial = { request: "serial", isTimed: true, group: "serial", beats };
    await this.#defineSchedule("serial", this.#taskSpec(serial, { prefer: { node: doomed } }));
    const tick = this.#taskSpec({ request: "tick", isTimed: true });
    await this.#defineSchedule("tick", { ...tick, overlap: "allow", catch_up: "all" });
    this.#cluster.history.record({
      kind: "scheduled",
      request: "tick",
      everyMillis: this.#tickMillis,
    });
    await this.startLongJobs();
    for (const [name, row] of Object.entries(ROWS)) void this.#repeat(name, row);
  }

  /** Does nothing while earlier long jobs are unfinished. */
  async startLongJobs(): Promise<void> {
    if (this.#countUnfinished("long") > 0) return;
    const { doomed, longBeats: beats } = this.#options;
    const startOn = async (node: string): Promise<void> => {
      const context = this.#newContext("long");
      const started = startLongJobs(context, { node, beats, isDoomed: node === doomed });
      this.#track(
        "long",
        context.request,
        started.then((finish) => finish()),
      );
      await started;
    };
    await Promise.all(NODES.map(startOn));
  }

  /** Adds what earlier releases lack, once all nodes run this one. */
  async startTriggers(): Promise<void> {
    const hasLevel = async (): Promise<boolean> =>
      (await this.#cluster.status("n1")).featureLevel >= FEATURE_LEVEL;
    await until("the feature level has risen", hasLevel, RECOVERY_MILLIS);
    await this.#define("secrets/hook", scenarios.HOOK_SECRET);
    const webhook = { verify: "bearer", secret: "hook" };
    await this.#define("schedules/hook", this.#taskSpec({ request: FROM_STDIN }, { webhook }));
    const follower = this.#taskSpec({ request: "follower", isTimed: true, needs: "tick" });
    await this.#define("schedules/follower", { ...follower, needs: ["tick"], overlap: "allow" });
    await this.#defineSchedule(COUNTER_NAME, COUNTER);
    this.#hasTriggers = true;
  }

  /** Continues until each scenario has succeeded once, and then waits for every result. */
  async finish(): Promise<void> {
    this.#cluster.releaseTasks();
    await untilNone("every scenario has succeeded", () =>
      Object.keys(ROWS).filter((name) => !this.#succeeded.has(name)),
    );
    await recordCount(this.#cluster);
    this.#isStopped = true;
    for (const name of SCHEDULES) {
      await this.client.persist({ method: "DELETE", path: `/v1/schedules/${name}` });
    }
    await untilNone("every request has finished", () => [...this.#unfinished.keys()]);
    await untilNone("every job has finished", async () => {
      const path = "/v1/jobs?state=pending,assigned,running";
      const { jobs } = await this.#cluster.api.get<{ jobs: readonly JobRecord[] }>(path, "n1");
      return jobs.map(({ id, name, state, node }) => `${name} ${id} is ${state} on ${node}`);
    });
  }

  get #tickMillis(): number {
    return Math.round(TICK_SECONDS * this.#options.slowness) * 1_000;
  }

  async #repeat(name: string, { scenario, pauseMillis, needsV1 = false }: Row): Promise<void> {
    const { draw, slowness } = this.#options;
    for (;;) {
      await Bun.sleep((pauseMillis / 2 + draw(pauseMillis)) * slowness);
      if (this.#isStopped) return;
      if (this.#countUnfinished(name) >= UNFINISHED_MAX || (needsV1 && !this.#hasTriggers))
        continue;
      const context = this.#newContext(name);
      this.#track(name, context.request, scenario(context));
    }
  }

  #countUnfinished(name: string): number {
    return [...this.#unfinished.keys()].filter((request) => request.startsWith(`${name}-`)).length;
  }

  #newContext(name: string): scenarios.Context {
    const request = `${name}-${++this.#requests}`;
    return {
      cluster: this.#cluster,
      client: this.client,
      draw: this.#options.draw,
      taskSpec: this.#taskSpec,
      request,
    };
  }

  #track(name: string, request: string, running: Promise<boolean>): void {
    const onResult = (hasSucceeded: boolean): void => {
      if (hasSucceeded) this.#succeeded.add(name);
      this.#unfinished.delete(request);
    };
    this.#unfinished.set(request, running.then(onResult));
  }

  #defineSchedule(name: string, fields: Fields): Promise<void> {
    return this.#define(`schedules/${name}`, { every: `${this.#tickMillis / 1_000}s`, ...fields });
  }

  async #define(path: string, body: Fields | string): Promise<void> {
    const response = await this.client.persist({ method: "POST", path: `/v1/${path}`, body });
    if (response.outcome !== "ok") throw new Error(`${path}: ${response.message}`);
  }
}

/** Waits until the list is empty. On timeout, the error names what is left. */
export async function untilNone(
  what: string,
  list: () => readonly string[] | Promise<readonly string[]>,
): Promise<void> {
  const isEmpty = async (): Promise<boolean> => {
    const left = await list();
    return left.length === 0 || Promise.reject(left.join(", "));
  };
  await until(what, isEmpty, RECOVERY_MILLIS);
}
