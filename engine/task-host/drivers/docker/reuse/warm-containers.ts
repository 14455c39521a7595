import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import type Dockerode from "dockerode";
import { whenAborted } from "../../../../lib/first-of.ts";
import { ok, orNull, type Result } from "../../../../lib/result.ts";
import { JobDirectory } from "../../../files/job-directory.ts";
import { Changes } from "../../../tasks/changes.ts";
import type { Slots } from "../../slots.ts";
import type { RunningTask, StartFailure, StartGate, TaskLaunch } from "../../task-driver.ts";
import { sandboxKey, WarmPool } from "../../warm/warm-pool.ts";
import { killAndDiscard } from "../create.ts";
import { errorText } from "../failure.ts";
import { aborted } from "../start.ts";
import { type Daemon, openContainer, WARM_LABEL, WORK_DIRECTORIES } from "./open-container.ts";
import { mayShareContainer, ownWork } from "./reusable.ts";
import type { WarmContainer } from "./warm-container.ts";

type Options = {
  readonly hostKey: string;
  readonly directory: string;
  /** The arrays that are known to have short elements, oldest first. */
  readonly shortArrays: Set<string>;
  readonly slots: Slots;
  /** Finds the image anew. Throws if it cannot. */
  readonly prepare: (launch: TaskLaunch, signal: AbortSignal) => Promise<Daemon>;
};

/** Null if the task has not run and needs a container of its own. */
type Started = Result<RunningTask, StartFailure> | null;

/** The elements with one key that wait for a container, and the containers that are being created. */
type Demand = { waiting: number; opening: number };

/** A longer element gains little from reuse, and would lose its adoption by the next host. */
const SHORT_MILLIS = 2_000;
const SHORT_ARRAYS_MAX = 1_000;
const OPEN_MILLIS = 20_000;
/** Short elements free a container sooner than the daemon creates one. */
const WAITING_PER_OPENING = 4;

/** The reused containers of one driver (ADR-0117). */
export class WarmContainers {
  readonly #options: Options;
  readonly #pool = new WarmPool<WarmContainer>("container");
  readonly #demands = new Map<string, Demand>();
  readonly #changes = new Changes();
  /** From before its creation until after its removal. Null while it is being created. */
  readonly #containers = new Map<string, WarmContainer | null>();
  #isClosing = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Whether the daemon is serving a container of this driver, which shows that it works. */
  get isInUse(): boolean {
    return this.#containers.values().some((warm) => warm?.isReusable);
  }

  isOwn(labels: Readonly<Record<string, string>>): boolean {
    return this.#containers.has(labels[WARM_LABEL] ?? "");
  }

  /** Learns from a task in a container of its own whether its array has short elements. */
  observe({ array = "" }: TaskLaunch, { exited }: RunningTask): void {
    const { shortArrays } = this.#options;
    const startedAt = performance.now();
    void exited.then(() => {
      if (array === "" || performance.now() - startedAt > SHORT_MILLIS) return;
      const [oldest = array] = shortArrays.add(array);
      if (shortArrays.size > SHORT_ARRAYS_MAX) shortArrays.delete(oldest);
    });
  }

  async start(
    launch: TaskLaunch,
    gate: StartGate,
    handOver: (user: WarmContainer["user"]) => Promise<void>,
  ): Promise<Started> {
    if (!this.#options.shortArrays.has(launch.array ?? "") || !mayShareContainer(launch))
      return null;
    // The container has the working directory and the names of the variables.
    const identity = [launch.spec.workdir, Object.keys(launch.env)];
    const key = sandboxKey(launch, ownWork(launch), identity);
    const warm = this.#pool.take(key) ?? (await this.#await(key, launch, gate.signal));
    if (warm === null) return gate.signal.aborted ? aborted() : null;
    let started: Started = null;
    try {
      await handOver(warm.user);
      started = await this.#run(warm, { key, launch }, gate);
      return started;
    } finally {
      if (!started?.ok) this.#keep(key, warm);
    }
  }

  /** Removes every container, including those that are being created. */
  async close(): Promise<void> {
    this.#isClosing = true;
    await this.#pool.close();
    while (this.#containers.size > 0) await this.#changes.next();
    this.#isClosing = false;
  }

  /** Removes the directories that the containers of an earlier host left. */
  async sweep(): Promise<void> {
    const directory = join(this.#options.directory, WORK_DIRECTORIES);
    for (const name of orNull(() => readdirSync(directory)) ?? []) {
      if (!this.#containers.has(basename(name, ".sock")))
        await JobDirectory.remove(join(directory, name));
    }
  }

  async #run(
    warm: WarmContainer,
    { key, launch }: { readonly key: string; readonly launch: TaskLaunch },
    gate: StartGate,
  ): Promise<Started> {
    if (gate.signal.aborted || !gate.mayStart()) return aborted();
    if (!warm.isReusable) return null;
    const task = await warm.run(launch, gate);
    if (task !== null)
      return ok({ ...task, exited: task.exited.finally(() => this.#keep(key, warm)) });
    if (gate.signal.aborted || !gate.mayStart()) return aborted();
    return this.#pool.turnCold(key, launch, "the starter cannot set up an element");
  }

  /** Takes the first container that is free, whether it is new or another element has left it. */
  async #await(
    key: string,
    launch: TaskLaunch,
    signal: AbortSignal,
  ): Promise<WarmContainer | null> {
    const demand = this.#demands.getOrInsert(key, { waiting: 0, opening: 0 });
    demand.waiting += 1;
    let warm: WarmContainer | null = null;
    while (warm === null && !signal.aborted && !this.#pool.isCold(key)) {
      const isWanted = demand.opening * WAITING_PER_OPENING < demand.waiting;
      if (isWanted) void this.#open(key, launch, demand);
      await this.#changes.next(whenAborted(signal));
      warm = this.#pool.take(key);
    }
    demand.waiting -= 1;
    this.#forgetIfMet(key, demand);
    return warm;
  }

  async #open(key: string, launch: TaskLaunch, demand: Demand): Promise<void> {
    const { hostKey, directory: hostDirectory, slots, prepare } = this.#options;
    const name = `nl-warm-${hostKey}-${crypto.randomUUID().slice(0, 8)}`;
    const onRemoved = (): void => {
      this.#containers.delete(name);
      this.#changes.notify();
    };
    const open = async (): Promise<WarmContainer | null> => {
      if (demand.waiting === 0) return null;
      const signal = AbortSignal.timeout(OPEN_MILLIS);
      return openContainer(await prepare(launch, signal), {
        name,
        hostDirectory,
        signal,
        onRemoved,
      });
    };
    demand.opening += 1;
    this.#containers.set(name, null);
    const warm = await slots
      .run(open, new AbortController().signal)
      .catch((error: unknown) => this.#pool.turnCold(key, launch, errorText(error)));
    demand.opening -= 1;
    this.#forgetIfMet(key, demand);
    if (warm === null) return onRemoved();
    this.#containers.set(name, warm);
    this.#keep(key, warm);
  }

  #forgetIfMet(key: string, { waiting, opening }: Demand): void {
    if (waiting + opening === 0) this.#demands.delete(key);
  }

  #keep(key: string, warm: WarmContainer): void {
    if (this.#isClosing) void warm.discard();
    else this.#pool.keep(key, warm);
    this.#changes.notify();
  }
}

/**
 * Kills the elements in the reused containers that have this label. They cannot be found by their
 * attempts. Throws unless it is certain that none runs.
 */
export async function killWarmContainers(
  docker: Dockerode,
  label: string,
  isSpared: WarmContainers["isOwn"] = () => false,
): Promise<void> {
  const found = await docker.listContainers({ all: true, filters: { label: [WARM_LABEL, label] } });
  const due = found.filter(({ Labels: labels }) => !isSpared(labels));
  await Promise.all(due.map(({ Id: id }) => killAndDiscard(docker.getContainer(id))));
}
