import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { newJobId, value } from "../../../engine/api/testing/live-cluster.ts";
import type { Job } from "../../../engine/client/client.ts";
import type { GrpcClient } from "../../../engine/client/grpc-client.ts";
import { readSchedule } from "../../../engine/schedules/documents/read-schedule.ts";
import { until } from "../../cluster/harness/until.ts";
import type { Action, History, Site, Step } from "./history.ts";
import type { OutputsCluster } from "./outputs-cluster.ts";

const SCRIPT = readFileSync(`${import.meta.dir}/step.sh`, "utf8");
const RUN_MILLIS_MAX = 300_000;
const RESULTS = {
  none: {},
  file: { result: "result.json" },
  stdout: { result: { from: "stdout" } },
};

/** The schedule of one history, and what its owner does with it. */
export class PlayedSchedule {
  readonly name: string;
  readonly history: History;
  readonly directory: string;
  readonly client: GrpcClient;
  /** What each `nl debug` found in its `$NL_OUTPUTS`, with its errors. */
  readonly debugListings: string[] = [];
  readonly #cluster: OutputsCluster;
  #version = 0;

  constructor(cluster: OutputsCluster, history: History) {
    this.#cluster = cluster;
    this.history = history;
    this.name = `h${history.seed}`;
    this.directory = cluster.lab.path(this.name);
    this.client = cluster.clientOf(history.user);
    mkdirSync(this.directory);
    chmodSync(this.directory, 0o777);
  }

  /** `loseNode` is called between the first two steps, if the history has that. */
  async play(loseNode: () => Promise<void>): Promise<void> {
    const { actions, carries, losesNode } = this.history;
    await this.#apply({ mayFail: true, hasGate: losesNode });
    if (losesNode) await this.#runAcross(loseNode);
    for (const action of actions.slice(Number(losesNode))) await this.#act(action);
    if (!carries) return;
    // The source stays as it is, so this run cannot hide rows that a repair has overwritten.
    await this.#apply({ mayFail: false, hasGate: false });
    await this.#run();
  }

  /** With the elements of arrays. */
  async jobs(): Promise<readonly Job[]> {
    return value(
      await this.client.listJobs({ schedule: this.name, withElements: true, limit: 500 }),
    ).jobs;
  }

  async #act(action: Action): Promise<void> {
    if (action === "repair") return this.#repair();
    if (action === "debug") return this.#debug();
    writeFileSync(`${this.directory}/source`, `${++this.#version}\n`);
    if (action === "backfill") return this.#backfill();
    await this.#run(action === "trial" ? { target: "scratch" } : {});
  }

  async #run(parameters = {}): Promise<void> {
    value(await this.client.runSchedule(this.name, newJobId(), parameters));
    await this.#settle();
  }

  async #runAcross(loseNode: () => Promise<void>): Promise<void> {
    value(await this.client.runSchedule(this.name, newJobId(), {}));
    const jobs = await this.jobs();
    const idOf = (name: string): string => jobs.find(({ spec }) => spec?.name === name)?.id ?? "";
    const first = value(await this.client.waitJob(idOf("a"), AbortSignal.timeout(RUN_MILLIS_MAX)));
    // The handler of a failure runs now. Its log must be read before it is lost with the node.
    if (first.state !== "completed") await this.#settle();
    await loseNode();
    if (first.state === "completed") value(await this.client.approveJob(idOf("gate")));
    await this.#settle();
    await this.#apply({ mayFail: true, hasGate: false });
  }

  async #backfill(): Promise<void> {
    const [from, before] = [`2020-01-0${this.#version}`, (await this.jobs()).length];
    const range = { from, to: from, maxParallel: 1, rerun: false, dryRun: false };
    value(
      await this.client.backfillSchedule({ name: this.name, backfillId: newJobId(), ...range }),
    );
    await until(
      "the backfill starts",
      async () => (await this.jobs()).length > before,
      RUN_MILLIS_MAX,
    );
    await this.#settle();
    const hasEnded = async () =>
      value(await this.client.getSchedule(this.name)).schedule?.backfill?.state !== "running";
    await until("the backfill ends", hasEnded, RUN_MILLIS_MAX);
  }

  /** Of the oldest failed run, which later ones may have overtaken. */
  async #repair(): Promise<void> {
    const { schedule } = value(
      await this.client.getScheduleHistory(this.name, { limit: 100, before: 0 }),
    );
    const runs = (schedule?.history ?? []).toSorted((a, b) => a.instant - b.instant);
    const flow = runs.find(({ state }) => state === "failed")?.flowId;
    if (!flow || this.history.losesNode) return;
    value(await this.client.rerunFlow({ flow, newFlowId: newJobId(), onlyFailed: true }));
    await this.#settle();
  }

  async #debug(): Promise<void> {
    const job = (await this.jobs()).find(({ spec }) => spec?.name === "a");
    const script = 'ls -A "$NL_OUTPUTS" && echo debug >"$NL_OUTPUTS/rows.csv"';
    const options = { env: this.#cluster.envOf(this.history.user), limitMillis: RUN_MILLIS_MAX };
    const { code, stdout, stderr } = await this.#cluster.local.nl(
      ["debug", job?.id ?? "", "--", "sh", "-c", script],
      options,
    );
    this.debugListings.push(code === 0 ? stdout : stderr);
  }

  async #settle(): Promise<void> {
    const unfinished = async () => (await this.jobs()).filter(({ finishedAt }) => finishedAt === 0);
    for (let jobs = await unfinished(); jobs.length > 0; jobs = await unfinished()) {
      const waiting = this.client.waitJobs(
        jobs.map(({ id }) => id),
        AbortSignal.timeout(RUN_MILLIS_MAX),
      );
      for await (const finished of waiting) value(finished);
    }
  }

  async #apply({
    mayFail,
    hasGate,
  }: {
    readonly mayFail: boolean;
    readonly hasGate: boolean;
  }): Promise<void> {
    const { steps, isArray, hasHandler, carries } = this.history;
    const job = (step: Step, after: readonly string[], role: string) => ({
      run: SCRIPT,
      outputs: step.outputs,
      retries: { count: step.retries, backoff: "10ms" },
      ...RESULTS[step.result],
      ...this.#placement(step.site),
      ...(after.length > 0 && { after: hasGate ? [...after, "gate"] : after }),
      env: {
        AFTER: after.join(" "),
        ROLE: carries ? role : "",
        RESULT: step.result,
        HERE: step.site === "here" ? "yes" : "",
        ELEMENT: isArray ? "0/" : "",
        FAILURE_PERCENT: `${mayFail ? step.failurePercent : 0}`,
      },
    });
    const handler = { ...job(steps.b, ["a"], ""), after: [{ job: "a", when: "failure" }] };
    const jobs = {
      a: { ...job(steps.a, [], "extract"), ...(carries && { carry: true }) },
      b: { ...job(steps.b, ["a"], "pass"), ...(isArray && { array: { count: 2 } }) },
      c: job(steps.c, ["a", "b"], "load"),
      ...(hasHandler && { handler }),
      ...(hasGate && { gate: { approve: "Has the node been lost?", after: "a" } }),
    };
    const parameters = [{ name: "target", default: "target" }];
    const defaults = { resources: { cpu: 0.1, memory: "64Mi" } };
    const document = { cron: "@daily", paused: true, parameters, defaults, jobs };
    const find = () => Promise.reject(new Error("no schedule uses a template"));
    const definition = await readSchedule(this.name, document, { written: () => null, find });
    value(await this.client.putSchedule(value(definition), false));
  }

  #placement(site: Site): object {
    if (site === "here") return { here: this.directory, machine: hostname() };
    if (site === "worker") return { driver: "process", require: { site } };
    return {
      require: { node: "n1" },
      ...(site === "docker" ? { image: "alpine:latest" } : { driver: site }),
    };
  }
}
