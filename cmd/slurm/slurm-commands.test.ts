import { describe, expect, spyOn, test } from "bun:test";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { slurmJobId } from "../../engine/model/ids.ts";
import type { SlurmCommand } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import * as connection from "../connection/with-client.ts";
import { runSlurmCommand } from "./run-slurm-command.ts";

/** What squeue, sacct, scancel and sinfo print and change, for a fixed list of jobs and nodes. */

const NOW = new Date(2027, 0, 4, 12).getTime();
const MINUTE = 60_000;

const slurmJob = (id: number, change: object = {}) => ({
  id,
  jobId: `j${id}`,
  arrayId: 0,
  task: 0,
  maxParallel: 0,
  name: "job",
  principal: "user/ann",
  state: "pending",
  reason: "queued",
  unmet: "",
  nodeId: "",
  exitCode: 0,
  signal: "",
  cpuMillis: 1_500,
  timeoutMillis: 0,
  submittedAt: NOW - 60 * MINUTE,
  startedAt: 0,
  finishedAt: 0,
  ...change,
});
const RUNNING = { state: "running", reason: "", nodeId: "n1", startedAt: NOW - 7_000 };
const ended = (state: string, reason: string, change: object = {}) => ({
  ...RUNNING,
  state,
  reason,
  finishedAt: NOW - 1_000,
  ...change,
});
const element = (task: number, change: object = {}) =>
  slurmJob(11 + task, { arrayId: 10, task, maxParallel: 1, ...change });

const JOBS = [
  slurmJob(1, { ...RUNNING, timeoutMillis: 90 * MINUTE }),
  slurmJob(2, { reason: "blocked", name: "second" }),
  slurmJob(3, { unmet: "no GPU", principal: "user/bea" }),
  slurmJob(4, ended("completed", "")),
  slurmJob(5, ended("failed", "timeout", { signal: "SIGTERM" })),
  slurmJob(6, ended("failed", "start-failed", { startedAt: 0, nodeId: "" })),
  slurmJob(7, ended("failed", "exit", { exitCode: 3, finishedAt: NOW - 10 * MINUTE })),
  slurmJob(8, ended("cancelled", "", { submittedAt: 1, finishedAt: NOW - 2_000 * MINUTE })),
  element(0, RUNNING),
  ...[1, 2, 3, 5].map((task) => element(task)),
];

const node = (id: string, change: object = {}) => ({
  id,
  roles: ["worker"],
  liveness: "alive",
  running: 0,
  assigned: 0,
  ...change,
});
const NODES = [
  node("n1", { running: 1 }),
  node("n2"),
  node("n3"),
  node("n4", { drain: {}, assigned: 1 }),
  node("n5", { drain: {} }),
  node("n6", { liveness: "lost" }),
  node("n7", { roles: ["server"] }),
];

type Listing = { selectors: { id: number; tasks: number[] }[]; finishedSince: number };

/** Runs a command line as the Unix user `anna`, who is `ann` in the cluster. */
async function run(line: string, jobs = JOBS) {
  const changes: string[] = [];
  const isSelected = (job: (typeof JOBS)[number], { selectors }: Listing): boolean =>
    selectors.length === 0 ||
    selectors.some(({ id, tasks }) =>
      tasks.length === 0
        ? [job.id, job.arrayId].includes(id)
        : id === job.arrayId && tasks.includes(job.task),
    );
  const change = async (text: string, id: string) => {
    changes.push(text);
    if (id === "j2") return err(nlError("already_over", "it has finished"));
    return id === "j3" ? err(nlError("forbidden", "it is bea's")) : ok({});
  };
  const client = {
    listNodes: async () => ok({ nodes: NODES }),
    listSlurmJobs: async (listing: Listing) =>
      ok({
        caller: "user/ann",
        jobs: jobs.filter(
          (job) =>
            isSelected(job, listing) && (job.finishedAt || Infinity) >= listing.finishedSince,
        ),
      }),
    cancelJob: (id: string) => change(id, id),
    signalJob: (id: string, signal: string) => change(`${signal} ${id}`, id),
  };
  using _ = spyOn(connection, "withClient").mockImplementation((_at, use) => use(client as never));
  let out = "";
  const world = {
    env: { USER: "anna" },
    now: () => NOW,
    out: (text: string) => (out += text),
    err: () => {},
  };
  const [name, ...words] = line.split(" ");
  const code = await runSlurmCommand(name as SlurmCommand, words, world as unknown as World);
  return { code, lines: out.split("\n").slice(0, -1), changes };
}

test.each<[string, string]>([
  ["squeue -o %i", "JOBID 2 3 10_[1-3,5%1] 1 10_0"],
  [
    "squeue -h -r -j 10 -o %i,%A,%F,%K",
    "10_1,12,10,1 10_2,13,10,2 10_3,14,10,3 10_5,16,10,5 10_0,11,10,0",
  ],
  ["squeue -h -j 10_[2-3] -o %i", "10_[2-3%1]"],
  ["squeue -h -j 10_5,1 -o %i,%F,%K", "10_5,10,5 1,1,N/A"],
  ["squeue -h -o %r", "Dependency PartitionConfig JobArrayTaskLimit None None"],
  ["squeue -h -j 10_5 -o %r", "Resources"],
  ["squeue -h -j 1,2,3 -o %R", "(Dependency) (PartitionConfig, no GPU) n1"],
  ["squeue -h -j 1,2 -o %N,%M,%l,%C", ",0:00,UNLIMITED,2 n1,0:07,1:30:00,2"],
  ["squeue -h -j 1,2 -o %S", "N/A 2027-01-04T11:59:53"],
  ["squeue -h -u bea -o %i,%u", "3,bea"],
  ["squeue -h --me -t R -o %i,%u", "1,anna 10_0,anna"],
  ["squeue -h -u anna,bea -n second,other -o %i", "2"],
  [
    "squeue -h -t cd,TIMEOUT,F,suspended -o %i,%t,%r",
    "4,CD,None 6,F,NonZeroExitCode 5,TO,TimeLimit",
  ],
  ["squeue -h -j 4 -o %i", ""],
  ["squeue -h -j 98,99 -o %i", ""],
  ["squeue -j 2 -o %3j|%.7j|", "NAM|   NAME| sec| second|"],
  ["sacct -n -P -o jobid", "1 2 4 5 6 7 10_0 10_[1-3,5%1]"],
  ["sacct -n -P -a -o jobid --name job -E 2027-01-04T11:30 -j 1,2,3,8", "1 3 8"],
  ["sacct -n -P -a -o user -S 2027-01-04T11:59:59.5 --name job", "anna bea anna anna"],
  ["sacct -n -P -u bea -o jobid", "3"],
  ["sacct -n -P -j 1,8 -E 2027-01-04T10:00 -o jobid", "8"],
  [
    "sacct -n -P -b -j 4,5,6,7,8",
    "4|COMPLETED|0:0 5|TIMEOUT|0:15 6|FAILED|1:0 7|FAILED|3:0 8|CANCELLED|0:0",
  ],
  [
    "sacct -p -j 4,6 -o Elapsed,NodeList,Timelimit",
    "Elapsed|NodeList|Timelimit| 00:00:06|n1|UNLIMITED| 00:00:00|None assigned|UNLIMITED|",
  ],
  ["sacct -n -P -j 1 -o End,Timelimit", "Unknown|01:30:00"],
  ["sacct -n -j 4.batch", ""],
  [
    "sacct -j 2 -o JobID%-3,JobName%8,State%4",
    "Jo+  JobName Sta+  --- -------- ----  2     second PEN+ ",
  ],
  ["sinfo -h -o %t,%D,%N", "mix,1,n1 idle,2,n2,n3 drng,1,n4 drain,1,n5 down,1,n6"],
  ["sinfo -N -p nl -o %N", "NODELIST n1 n2 n3 n4 n5 n6"],
  ["sinfo -h -p other", ""],
])("%s prints %p", async (line, expected) => {
  const { code, lines } = await run(line);

  expect(lines.join(" ")).toBe(expected);
  expect(code).toBe(0);
});

describe("scancel", () => {
  const ARRAY = slurmJobId(10);

  test.each<[string, readonly string[], number]>([
    ["1,2 4", ["j1", "j2"], 0],
    ["10", [ARRAY], 0],
    ["10_[1-2] 1", ["j1", "j12", "j13"], 0],
    ["--me", ["j1", "j2", ARRAY], 0],
    ["-t pending", ["j2", "j12", "j13", "j14", "j16"], 0],
    ["-n second", ["j2"], 0],
    ["-u bea", ["j3"], 1],
    ["3", ["j3"], 1],
    ["--me 3", [], 0],
    ["1 99", ["j1"], 1],
    ["-Q 1 99", ["j1"], 0],
    ["-s 9 1", ["j1"], 0],
    ["-b -s USR1 1 2 10", ["USR1 j1", "USR1 j11"], 0],
  ])("%s changes %p, and exits with %d", async (words, changes, code) => {
    expect(await run(`scancel ${words}`)).toMatchObject({ changes, code });
  });

  test("fails for an element that its array has not yet created", async () => {
    const jobs = [element(1), element(2, { jobId: "" })];

    expect(await run("scancel 10_[1-2]", jobs)).toMatchObject({ changes: ["j12"], code: 1 });
  });
});

test.each([
  ["squeue -j 99", "Invalid job id specified"],
  ["squeue -j 7", "Invalid job id specified"],
  ["squeue -j 1x", "is not a job id"],
  ["squeue -j 9999999999", "is not a job id"],
  ["squeue -t asleep", "is not a job state"],
  ["squeue -o %q", "the format %q"],
  ["squeue 1", "the argument 1"],
  ["sacct 1", "the argument 1"],
  ["sacct -o MaxRSS", "the field MaxRSS"],
  ["sacct -S soon", "--starttime=soon"],
  ["sinfo nl", "the argument nl"],
  ["scancel", "no job is specified"],
  ["scancel --me ", "no job is specified"],
  ["scancel -s USR1 1", "--signal without --batch"],
])("%p is rejected", async (line, sentence) => {
  await expect(run(line)).rejects.toThrow(sentence);
});
