import { readFileSync } from "node:fs";
import { release } from "node:os";
import { AT_FDCWD, ERRNO, O, RLIMIT } from "../launcher/linux.ts";
import type { Plan } from "../launcher/plan.ts";
import { OPEN_FILES_DEFAULT, type TaskLaunch } from "../task-driver.ts";
import { limitMark } from "./process-table.ts";
import { marksOf } from "./sandbox.ts";

type Limited = {
  readonly launch: TaskLaunch;
  readonly joinFiles: readonly string[];
  readonly isNamespace: boolean;
};

const UNLIMITED = 2n ** 64n - 1n;
/** When memory is short, the kernel should kill tasks before nl. */
const OOM_SCORE = "500";

/** The first steps of every plan, so that everything the task does happens inside its cgroups. */
export function setLimits(plan: Plan, { launch, joinFiles, isNamespace }: Limited): void {
  for (const path of joinFiles) {
    plan.onFailure(`cannot join the cgroup of ${path}`);
    plan.write(path, "0");
  }
  plan.onFailure("cannot set the limits of the process");
  plan.unless("any error", ["openat", AT_FDCWD, "/proc/self/oom_score_adj", O.WRONLY], (fd) => {
    plan.tolerate("any error", "write", fd, OOM_SCORE, OOM_SCORE.length);
    plan.close(fd);
  });
  setLimit(plan, RLIMIT.CORE, [0, 0]);
  const { soft, hard } = openFilesLimit();
  setLimit(plan, RLIMIT.NOFILE, [soft, hard]);
  // Launches without marks would all get the same value.
  if (!isNamespace && joinFiles.length === 0 && "NL_JOB_ID" in launch.env) {
    setLimit(plan, RLIMIT.LOCKS, [limitMark(marksOf(launch.env)), ownLimit("file locks").hard]);
  }
}

let filesMax: number | null = null;

/** The limit of each process of a task. */
export function openFilesLimit(): { readonly soft: number; readonly hard: number } {
  filesMax ??= Number(ownLimit("open files").hard);
  return { soft: Math.min(OPEN_FILES_DEFAULT, filesMax), hard: filesMax };
}

/** Earlier kernels count all threads of the account against a limit, not those of one sandbox. */
export const countsProcessesPerSandbox = (): boolean =>
  release().localeCompare("5.14", "en", { numeric: true }) >= 0;

/**
 * The process limit in a user namespace, for machines without cgroups. Where the job's own limit
 * cannot apply, jobs still leave a quarter of the account's processes to nl and to its user.
 */
export function limitProcesses(plan: Plan, count: number): void {
  const limit = countsProcessesPerSandbox() ? count : (ownLimit("processes").soft / 4n) * 3n;
  plan.onFailure("cannot limit the number of processes");
  setLimit(plan, RLIMIT.NPROC, [limit, limit]);
}

/** A lower hard limit that nl has inherited stays in force. */
function setLimit(plan: Plan, resource: number, softAndHard: readonly (number | bigint)[]): void {
  plan.tolerate([ERRNO.EPERM, ERRNO.EINVAL], "prlimit64", 0, resource, softAndHard);
}

function ownLimit(name: string): { readonly soft: bigint; readonly hard: bigint } {
  const limits = readFileSync("/proc/self/limits", "latin1");
  const [, soft, hard] = new RegExp(`^Max ${name} +(\\w+) +(\\w+)`, "m").exec(limits) ?? [];
  const parse = (text = "unlimited"): bigint => (text === "unlimited" ? UNLIMITED : BigInt(text));
  return { soft: parse(soft), hard: parse(hard) };
}
