import { mkdirSync, readdirSync, readlinkSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import type { StepPlan } from "./plan-step.ts";

/**
 * Numbers the steps of a job, and starts them in that order as its CPUs become free. Each step is a
 * link whose target names its process, so a step that is killed needs no cleanup.
 */

type Holder = { readonly pid: string; readonly startTime: string; readonly cpus: number };

const POLL_MILLIS = 100;
/** In /proc/PID/stat, counted from the state. */
const START_TIME_FIELD = 19;

/** Returns the step's number once it may start. It holds its CPUs until this process exits. */
export async function queueStep(scriptDirectory: string, step: StepPlan): Promise<number> {
  const { heldCpus, jobCpus } = step;
  const directory = join(scriptDirectory, "steps");
  mkdirSync(directory, { recursive: true });
  const number = addLink(directory, `${process.pid} ${startTimeOf("self")} ${heldCpus}`);
  if (heldCpus === 0) return number;
  const earlier = new Set(Array.from({ length: number }, (_, at) => readHolder(directory, at)));
  while (holdMoreThan(earlier, jobCpus - heldCpus)) await Bun.sleep(POLL_MILLIS);
  return number;
}

function addLink(directory: string, target: string): number {
  for (let number = readdirSync(directory).length; ; number++) {
    try {
      symlinkSync(target, join(directory, `${number}`));
      return number;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    }
  }
}

function readHolder(directory: string, number: number): Holder {
  const [pid = "", startTime = "", cpus] = readlinkSync(join(directory, `${number}`)).split(" ");
  return { pid, startTime, cpus: Number(cpus) };
}

/** Drops the steps that have ended. */
function holdMoreThan(steps: Set<Holder>, cpus: number): boolean {
  let held = 0;
  for (const step of steps) {
    if (startTimeOf(step.pid) === step.startTime) held += step.cpus;
    else steps.delete(step);
    if (held > cpus) return true;
  }
  return false;
}

/** Tells a process from a later one with its pid. Null once it has exited. */
function startTimeOf(pid: string): string | null {
  const stat = tryReadFile(`/proc/${pid}/stat`) ?? "";
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return fields[0] === "Z" ? null : (fields[START_TIME_FIELD] ?? null);
}
