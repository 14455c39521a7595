import { existsSync, mkdirSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { newJobId, value } from "../../engine/api/testing/live-cluster.ts";
import { readSchedule } from "../../engine/documents/schedules/read-schedule.ts";
import type { ScheduleFiring } from "../../proto/gen/nl/v1/schedules.ts";
import { until } from "../cluster/harness/until.ts";
import { type History, type Night, resumes } from "./history.ts";
import type { SharedNode } from "./shared-node.ts";
import { filesIn, WorkDirectory } from "./work-directory.ts";

/** What the owner sees of one night. */
export type SeenNight = {
  readonly step: string;
  readonly completesAtOnce: boolean;
  readonly run: ScheduleFiring;
  /** The last job of the writing step. */
  readonly jobId: string;
  /** The lines of each file that the next step got, or that was stored if none follows. */
  readonly files: ReadonlyMap<string, readonly string[]>;
};

/** The users of earlier releases could not write `resumes`. */
const RESUMES_LEVEL = 12;
const NEVER = { cron: "0 2 29 2 *", paused: true };
const RUN_MILLIS_MAX = 300_000;

/** The schedule of one history. Its owner starts each night by hand. */
export class ScheduleUnderNl {
  readonly name: string;
  readonly directory: WorkDirectory;
  readonly #node: SharedNode;
  readonly #history: History;
  #step = "write";
  #number = 0;

  constructor(node: SharedNode, name: string, history: History) {
    this.#node = node;
    this.name = name;
    this.#history = history;
    this.directory = new WorkDirectory(node.lab.path(name, "nl"), history);
  }

  /** Returns the effects that `nl apply` prints. */
  async apply(keep: History["keep"] = 100) {
    const { declares, hasRetry, hasRareFile, isAlone, carries } = this.#history;
    const write = {
      run: "sh write.sh",
      artifacts: hasRareFile ? ["out/*", "rare/*"] : ["out/*"],
      ...(hasRetry && { retries: { count: 1, backoff: "10ms" } }),
      ...(declares &&
        this.#node.featureLevel >= RESUMES_LEVEL && { resumes: resumes(this.#history) }),
    };
    const carry = carries && { carry: true, result: { from: "stdout", format: "text" } };
    const load = { run: "sh load.sh", after: this.#step, ...carry };
    const document = {
      ...NEVER,
      keep,
      notify: this.#node.receiverOf(this.name),
      parameters: [{ name: "target", default: "table" }],
      defaults: {
        here: this.directory.path,
        machine: hostname(),
        resources: { cpu: 0.1, memory: "64Mi" },
      },
      jobs: { [this.#step]: write, ...(!isAlone && { load }) },
    };
    const find = () => Promise.reject(new Error("no schedule uses a template"));
    const definition = await readSchedule(this.name, document, { written: () => null, find });
    return value(await this.#node.owner.putSchedule(value(definition), false)).effects;
  }

  async run(night: Night): Promise<SeenNight> {
    const { owner } = this.#node;
    const number = ++this.#number;
    if (night.isRenamed) this.#step = `write-${number}`;
    if (night.isRenamed || number === 1) await this.apply();
    this.directory.begin(number, night);
    const parameters = night.isTrial ? { target: "scratch" } : {};
    const firstId = newJobId();
    value(await owner.runSchedule(this.name, firstId, parameters));
    let run = await this.#finished((_, runs) => runs.length === number);
    const completesAtOnce = run.state === "completed";
    if (!completesAtOnce && night.isRepaired) {
      const request = { onlyFailed: true, newFlowId: newJobId(), newJobId: newJobId(), spec: null };
      if (run.flowId) value(await owner.rerunFlow({ ...request, flow: run.flowId }));
      else value(await owner.rerunJob({ ...request, onlyFailed: false, jobId: firstId }));
      run = await this.#finished(({ rerunId }) => Boolean(rerunId));
    }
    const { steps } = value(await owner.getRun(this.name, "last"));
    const jobId = steps.find(({ name }) => name === this.#step)?.job?.id ?? firstId;
    const received = join(this.directory.path, "received", `${number}`);
    if (this.#history.isAlone && run.state === "completed") await this.copy(jobId, received);
    return { step: this.#step, completesAtOnce, run, jobId, files: filesIn(received) };
  }

  /** Like `nl cp`. The directory stays empty if the job has no files. */
  async copy(jobId: string, target: string): Promise<void> {
    if (!existsSync(target)) mkdirSync(target);
    await this.#node.nl("cp", `${jobId}:`, `${target}/`).catch(() => undefined);
  }

  /** Newest first. */
  async runs(): Promise<readonly ScheduleFiring[]> {
    const read = await this.#node.owner.getScheduleHistory(this.name, { limit: 100, before: 0 });
    return (value(read).schedule?.history ?? []).toSorted((a, b) => b.instant - a.instant);
  }

  #finished(
    isAwaited: (run: ScheduleFiring, runs: readonly ScheduleFiring[]) => boolean,
  ): Promise<ScheduleFiring> {
    const probe = async () => {
      const runs = await this.runs();
      const [run] = runs;
      if (run === undefined || !isAwaited(run, runs)) return null;
      for (const { id } of run.jobs)
        await this.#node.owner.waitJob(id, AbortSignal.timeout(RUN_MILLIS_MAX));
      return (run.state === "completed" || run.state === "failed") && run;
    };
    return until(`a run of ${this.name} finishes`, probe, RUN_MILLIS_MAX);
  }
}
