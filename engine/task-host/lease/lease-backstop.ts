import { realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { err } from "../../lib/result.ts";
import { pollDelayMillis } from "../../lib/time/poll-delay.ts";
import { type AttemptId, parseAttemptId } from "../../model/ids.ts";
import type { Logger } from "../../platform/logger.ts";
import { isFenced, type Lease, type TaskStatus } from "../../platform/task-host.ts";
import { tryReadFile } from "../../storage/small-files/try-read-file.ts";
import { descendantsOf, processName, sendSignal } from "../drivers/process/process-table.ts";
import { STARTER_NAME } from "../drivers/warm/become-starter.ts";
import { isBacklogName, isWarmName } from "../drivers/warm/warm-sandboxes.ts";
import { servingHostPid } from "../server/task-host-file.ts";
import { JOURNAL_FILE, Journal, type JournalledTask } from "../tasks/journal.ts";
import { endingOf } from "../tasks/task-end.ts";
import { bootMillis } from "./boot-clock.ts";
import { LEASE_FILE, LeaseFile } from "./lease-file.ts";
import { LeaseWatch } from "./lease-watch.ts";
import { cgroupMembers, killAttempts } from "./local-tasks.ts";

type Options = {
  /** The directories of this node's task hosts. */
  readonly directories: () => readonly string[];
  readonly responds: (directory: string) => Promise<boolean>;
  readonly logger: Logger;
};

/** The agent's lease at a time on the boot clock. Null until a leader has responded. */
type Moment = { readonly lease: Lease | null; readonly atMillis: number };

type Unfinished = Extract<JournalledTask, { kind: "unfinished" }>;

const POLL_MILLIS = 1_000;

/**
 * The agent's enforcement of the lease, for a task host that is frozen or stalled (ADR-0067). It
 * kills only tasks that the host would kill as soon as it ran again. It reads them from the host's
 * files, because the agent may have started after the host stopped responding.
 */
export class LeaseBackstop {
  readonly #options: Options;
  /** The attempts that were killed here, until their tasks are removed. False: try again. */
  readonly #killed = new Map<AttemptId, boolean>();
  #lease: Lease | null = null;
  #timer: Timer | undefined;

  constructor(options: Options) {
    this.#options = options;
  }

  start(): void {
    const poll = (): void => {
      this.start();
      void this.check();
    };
    this.#timer = setTimeout(poll, pollDelayMillis(bootMillis(), POLL_MILLIS)).unref();
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  renew(lease: Lease): void {
    // After a suspend, the new lease can arrive before the old one is checked.
    const before = this.#now();
    void this.check(() => before);
    const sentAtBootMillis = Math.max(lease.sentAtBootMillis, this.#lease?.sentAtBootMillis ?? 0);
    this.#lease = { ...lease, sentAtBootMillis };
  }

  /** A host that resumes takes the agent's SIGKILL for a failure of the job. */
  withCause(task: TaskStatus): TaskStatus {
    const isKilled = task.signal === "SIGKILL" && this.#killed.has(task.attemptId);
    return isKilled && task.end === "signalled" ? { ...task, ...endingOf("lease") } : task;
  }

  forget(attemptId: AttemptId): void {
    this.#killed.delete(attemptId);
  }

  /** Calls the hosts once the lease ends, so that their timeout does not delay the kill. */
  async check(moment = (): Moment => this.#now()): Promise<void> {
    const { lease, atMillis } = moment();
    if (watchLease(lease).stateAt(atMillis).kind === "holds") return;
    const { directories, logger } = this.#options;
    try {
      await Promise.all(directories().map((directory) => this.#checkHost(directory, moment)));
    } catch (error) {
      logger.log("error", "cannot kill the tasks whose lease has expired", { why: String(error) });
    }
  }

  #now(): Moment {
    return { lease: this.#lease, atMillis: bootMillis() };
  }

  async #checkHost(directory: string, moment: () => Moment): Promise<void> {
    // A host that has died is replaced, and the new one enforces the lease.
    const pid = servingHostPid(directory);
    if (pid === null || (await this.#options.responds(directory))) return;
    const journal = await Journal.open(join(directory, JOURNAL_FILE));
    if (!journal.ok) throw new Error(journal.error.detail);
    const tasks = [...journal.value.tasks.values()].filter((task) => task.kind === "unfinished");
    const expired = expiredTasks(directory, tasks, moment());
    const due = expired.filter(({ request }) => !this.#killed.get(request.attemptId));
    if (due.length === 0 || servingHostPid(directory) !== pid) return;
    const spared = [...new Set(tasks).difference(new Set(expired))];
    const message = "the lease has expired and the task host does not respond: killing its tasks";
    this.#options.logger.log("warn", message, { pid, tasks: due.length, spared: spared.length });
    if (spared.length === 0) sendSignal(pid, "SIGKILL");
    await this.#kill({ directory: realpathSync(directory), pid }, due, spared);
  }

  async #kill(
    { directory, pid }: { readonly directory: string; readonly pid: number },
    tasks: readonly Unfinished[],
    spared: readonly Unfinished[],
  ): Promise<void> {
    const attempts = tasks.map(({ request: { attemptId, fence }, started }) => ({
      ...parseAttemptId(attemptId),
      id: attemptId,
      fence,
      hasContainer: started?.driver === "docker",
    }));
    const ids = new Set<string>(attempts.map(({ id }) => id));
    // The cgroup of a warm sandbox does not identify the element that runs in it.
    const killsWarm = !spared.some(({ request }) => request.array);
    const isDue = (cgroup: string): boolean => (isWarmName(cgroup) ? killsWarm : ids.has(cgroup));
    for (const { id } of attempts) this.#killed.set(id, true);
    const killed = await killAttempts({
      clusterId: tasks[0]?.request.clusterId ?? "",
      directory: dirname(directory),
      attempts,
      members: () => [
        ...cgroupMembers([directory], isDue),
        // The jobs of a backlog have the default lease, which ends before any other.
        ...treesBelow(pid, killsWarm ? isStarter : isBacklogSandbox),
      ],
    }).catch((error: unknown) => err(String(error)));
    if (killed.ok) return;
    for (const { id } of attempts) this.#killed.set(id, false);
    throw new Error(killed.error);
  }
}

/** Without cgroups, only its starter identifies an element that has cleared its environment. */
const isStarter = (pid: number): boolean => processName(pid) === STARTER_NAME;

/** The outermost process of a warm sandbox has the sandbox's name as its job. */
function isBacklogSandbox(pid: number): boolean {
  const environment = tryReadFile(`/proc/${pid}/environ`, "latin1")?.split("\0") ?? [];
  const job = environment.find((entry) => entry.startsWith("NL_JOB_ID="));
  return isBacklogName(job?.split("=")[1] ?? "");
}

const treesBelow = (hostPid: number, isTop: (pid: number) => boolean): readonly number[] =>
  descendantsOf(hostPid)
    .filter(({ pid }) => isTop(pid))
    .flatMap((top) => [top, ...descendantsOf(top.pid)])
    .map(({ pid }) => pid);

/** The host's stored lease is the newer one if the host renewed it while the agent was down. */
function expiredTasks(
  directory: string,
  tasks: readonly Unfinished[],
  { lease, atMillis }: Moment,
): readonly Unfinished[] {
  const stored = new LeaseFile(join(directory, LEASE_FILE)).read();
  const isNewer = stored !== null && stored.sentAtBootMillis > (lease?.sentAtBootMillis ?? 0);
  const watch = watchLease(isNewer ? stored : lease);
  if (watch.lease === null) return [];
  return tasks.filter(
    ({ request }) =>
      isFenced(request) && watch.stateAt(atMillis, request.spec.lostAfterMillis).kind === "kill",
  );
}

function watchLease(lease: Lease | null): LeaseWatch {
  const watch = new LeaseWatch();
  if (lease !== null) watch.renew(lease);
  return watch;
}
