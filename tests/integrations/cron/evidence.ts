import { existsSync, readFileSync } from "node:fs";
import type { CronMachine } from "./cron-machine.ts";
import type { Site } from "./sites.ts";
import { SCRIPTS, type Situation } from "./situations.ts";

/** What a user can see after a situation. Times are in seconds, from the first due time. */
export type Evidence = {
  /** With the times at which the disturbance really began and ended. */
  readonly situation: Situation;
  /** When the disturbance had taken full effect. A busy machine needs seconds to cut the power. */
  readonly disturbedAt: number;
  /** When the server first answered after the disturbance. A busy machine boots slowly. */
  readonly answeredAt: number;
  readonly cancelledAt: number;
  /** `nl cancel` was rejected, because the job had already finished. */
  readonly wasCancelledTooLate: boolean;
  readonly byCron: readonly Run[];
  readonly byNl: readonly Run[];
  readonly jobs: readonly Job[];
  /** By schedule, the times that its history lists as missed or skipped. */
  readonly omitted: Readonly<Record<string, readonly number[]>>;
  /** Null without a clone. */
  readonly copy: Copy | null;
};

export type Copy = {
  readonly byCron: readonly Run[];
  readonly byNl: readonly Run[];
  /** The output of `nl status`. */
  readonly status: string;
};

/** One process of a script. */
export type Run = {
  readonly script: string;
  readonly time: number;
  readonly rows: readonly string[];
  readonly startedAt: number;
  readonly endedAt: number;
  /** The positions of its first and last rows in the file that all scripts share. */
  readonly lines: readonly [number, number];
  /** Only under cron, and only if the script has exited. */
  readonly exitCode?: number;
};

export type Job = {
  readonly name: string;
  readonly node: string;
  readonly time: number;
  readonly state: string;
  readonly reason: string;
  readonly exitCode: number | null;
  readonly startedAt: number;
  readonly finishedAt: number;
};

/** The arguments are the file, the script's name, its time, its seconds and its exit code. */
export const JOB_SCRIPT = `run=$SRANDOM
row() { printf '%s %s %s %(%s)T %s\\n' "$name" "$time" $run -1 "$1" >>"$file"; }
file=$1 name=$2 time=$3
exec 3<> <(:)
row start
for ((second = 1; second <= $4; second++)); do read -t 1 -u 3; row $second; done
row end
exit $5
`;

/** `zero` is the first due time, in Unix milliseconds. */
export function readRuns(machine: CronMachine, side: "cron" | "nl", zero: number): readonly Run[] {
  const rows = wordsIn(machine.path("home", `${side}.rows`)).map(
    ([script = "", time = "", run = "", at = "", text = ""], line) => {
      return { script, time, run, at: Number(at) - zero / 1000, text, line };
    },
  );
  const exits = wordsIn(machine.path("home", `${side}.exits`));
  return [...Map.groupBy(rows, ({ run }) => run).values()].flatMap((own) => {
    const [first, last] = [own[0], own.at(-1)];
    if (first === undefined || last === undefined) return [];
    const exit = exits.find(([script, time]) => script === first.script && time === first.time);
    return {
      script: first.script,
      time: secondsOf(first.time, zero),
      rows: own.map(({ text }) => text),
      startedAt: first.at,
      endedAt: last.at,
      lines: [first.line, last.line],
      ...(exit && { exitCode: Number(exit[2]) }),
    };
  });
}

export async function readJobs(site: Site, zero: number): Promise<readonly Job[]> {
  type Listed = Pick<Job, "name" | "node" | "state" | "reason" | "exitCode"> &
    Record<"scheduledAt" | "startedAt" | "finishedAt", string>;
  const jobs: readonly Listed[] = JSON.parse(
    await site.desk.type(`nl ps --all --name '${site.name}-*' -o json`),
  );
  return jobs.map((job) => ({
    name: job.name.slice(site.name.length + 1),
    node: job.node,
    state: job.state,
    reason: job.reason,
    exitCode: job.exitCode,
    time: secondsOf(job.scheduledAt, zero),
    startedAt: secondsOf(job.startedAt, zero),
    finishedAt: secondsOf(job.finishedAt, zero),
  }));
}

export async function readOmitted(site: Site, zero: number): Promise<Evidence["omitted"]> {
  type Listed = { readonly at: string; readonly outcome: string; readonly missedAfter?: number };
  const omitted: Record<string, readonly number[]> = {};
  for (const { name } of SCRIPTS) {
    const records: readonly Listed[] = JSON.parse(
      await site.desk.type(`nl schedule history ${site.name}-${name} -o json`),
    );
    omitted[name] = records
      .filter(({ outcome }) => outcome === "missed" || outcome === "skipped")
      .flatMap(({ at, missedAfter = 0 }) =>
        Array.from({ length: missedAfter + 1 }, (_, later) => secondsOf(at, zero) + later * 60),
      );
  }
  return omitted;
}

const secondsOf = (time: string, zero: number): number => (Date.parse(time) - zero) / 1000;

function wordsIn(path: string): readonly (readonly string[])[] {
  const lines = existsSync(path) ? readFileSync(path, "utf8").split("\n") : [];
  return lines.filter(Boolean).map((line) => line.split(" "));
}
