import { readdirSync } from "node:fs";
import { join } from "node:path";
import { err, ok, orNull, type Result } from "../../../lib/result.ts";
import type { TaskCgroup } from "../process/cgroups.ts";
import type { Sandbox, WarmPlan } from "../process/sandbox.ts";
import type { RunningTask, StartFailure, StartGate, TaskLaunch } from "../task-driver.ts";
import { Backlogs, type ReuseSettings, withOverhead } from "./backlogs.ts";
import { encodeElement } from "./starter-protocol.ts";
import { sandboxKey, WarmPool } from "./warm-pool.ts";
import { type Request, WarmSandbox } from "./warm-sandbox.ts";
import { WorkHandover } from "./work-handover.ts";

type Options = {
  readonly sandbox: Sandbox;
  readonly settings: ReuseSettings;
  /** The parent of the directories through which elements get their /work. */
  readonly directory: string;
  /** Creates a cgroup with the limits of a task. */
  readonly limit: (name: string, launch: TaskLaunch) => Result<TaskCgroup | null, StartFailure>;
};

type Element = {
  readonly key: string;
  readonly launch: TaskLaunch;
  readonly plan: WarmPlan;
  readonly request: Request;
};

/** The starter and its sandbox take a part of the limit, which would matter below this. */
const MEMORY_BYTES_MIN = 32 * 1024 * 1024;

const NAME_PREFIX = "warm-";
const OWN_PREFIX = `${NAME_PREFIX}${crypto.randomUUID().slice(0, 8)}-`;
const BACKLOG_SUFFIX = "-backlog";
let createdCount = 0;

/** Whether a cgroup is that of a warm sandbox, of this task host or a previous one. */
export const isWarmName = (name: string): boolean => name.startsWith(NAME_PREFIX);
export const isOwnWarmName = (name: string): boolean => name.startsWith(OWN_PREFIX);
export const isBacklogName = (name: string): boolean =>
  isWarmName(name) && name.endsWith(BACKLOG_SUFFIX);

const ABORTED = err<StartFailure>({ kind: "aborted", detail: "" });

/** The warm sandboxes of one driver. Decides which tasks may use one, and which may share it. */
export class WarmSandboxes {
  readonly #options: Options;
  readonly #pool = new WarmPool<WarmSandbox>("sandbox");
  readonly backlogs: Backlogs;

  constructor(options: Options) {
    this.#options = options;
    this.backlogs = new Backlogs(options.settings);
  }

  /** Null if the task has not run and needs a sandbox of its own. */
  async start(
    launch: TaskLaunch,
    gate: StartGate,
  ): Promise<Result<RunningTask, StartFailure> | null> {
    const plan = this.#planOf(launch);
    const request = plan && requestOf(plan);
    if (plan === null || request === null) return null;
    const key = this.#keyOf(launch, plan);
    if (key === null) return null;
    const idle = this.#pool.take(key);
    const found = idle === null ? await this.#open(launch, plan, gate.signal) : ok(idle);
    if (gate.signal.aborted || !gate.mayStart()) {
      if (found.ok) await found.value.discard();
      return ABORTED;
    }
    if (!found.ok) return this.#pool.turnCold(key, launch, found.error);
    const started = await this.#run(found.value, { key, launch, plan, request }, gate.signal);
    if (started.ok) return started;
    return gate.signal.aborted ? ABORTED : this.#pool.turnCold(key, launch, started.error);
  }

  /** Discards the idle sandboxes. */
  close(): Promise<void> {
    return this.#pool.close();
  }

  /** Removes the directories that the sandboxes of an earlier host left. */
  async sweep(): Promise<void> {
    const { directory } = this.#options;
    for (const name of orNull(() => readdirSync(directory)) ?? []) {
      if (!isOwnWarmName(name)) await new WorkHandover(join(directory, name)).remove();
    }
  }

  #planOf(launch: TaskLaunch): WarmPlan | null {
    const { array = "", backlog, stdin, spec } = launch;
    const { sandbox } = this.#options;
    const mayShare = backlog ? sandbox.isNamespace && this.backlogs.mayShare : array !== "";
    // A starter removes every process that an element has left.
    if (spec.killMode === "process") return null;
    // It gives each an empty input.
    if (spec.lacksInput) return null;
    const isSuited = mayShare && stdin === null && spec.resources.memoryBytes >= MEMORY_BYTES_MIN;
    return isSuited ? (sandbox.warm?.(launch) ?? null) : null;
  }

  /** Null if such tasks get new sandboxes at present. */
  #keyOf(launch: TaskLaunch, plan: WarmPlan): string | null {
    const key = launch.backlog
      ? this.backlogs.admit(launch, plan)
      : sandboxKey(launch, plan.isolation?.work, plan.identity);
    return key === null || this.#pool.isCold(key) ? null : key;
  }

  async #open(
    launch: TaskLaunch,
    plan: WarmPlan,
    signal: AbortSignal,
  ): Promise<Result<WarmSandbox, string>> {
    const { sandbox, limit, directory } = this.#options;
    const name = `${OWN_PREFIX}${++createdCount}${launch.backlog ? BACKLOG_SUFFIX : ""}`;
    const cgroup = limit(name, launch.backlog ? withOverhead(launch) : launch);
    if (!cgroup.ok) return err(cgroup.error.detail);
    const handover = plan.isolation?.work ? new WorkHandover(join(directory, name)) : null;
    const warm = new WarmSandbox({ name, sandbox, plan, launch, cgroup: cgroup.value, handover });
    const opened = await warm.open(signal).catch((error: unknown) => err(String(error)));
    if (opened.ok) return ok(warm);
    await warm.discard();
    return opened;
  }

  async #run(
    warm: WarmSandbox,
    { key, launch, plan, request }: Element,
    signal: AbortSignal,
  ): Promise<Result<RunningTask, string>> {
    try {
      plan.prepare?.();
    } catch (error) {
      this.#pool.keep(key, warm);
      throw error;
    }
    const started = await warm.run(launch, request, signal);
    if (!started.ok) {
      await this.#options.sandbox.remove?.(launch.attemptId);
      return started;
    }
    const exited = started.value.exited.finally(() => this.#pool.keep(key, warm));
    return ok({ ...started.value, exited });
  }
}

function requestOf({ element, isolation }: WarmPlan): Request | null {
  const bytes = encodeElement(element);
  return bytes && { bytes, work: isolation?.work?.source ?? null };
}
