import { expect, test } from "bun:test";
import { fitTasks, reductionWarnings } from "./fit-tasks.ts";
import { expandHosts } from "./host-list.ts";
import { GRANTED_CPUS, REQUEST, REQUESTED_CPUS } from "./job-environment.ts";
import { readMailOptions } from "./mail-options.ts";
import { planStep, readSrunOptions } from "./plan-step.ts";

type Variables = Readonly<Record<string, string>>;

/** A job with four CPUs and two GPUs. */
const JOB = {
  [GRANTED_CPUS]: "4",
  [REQUEST]: "time=60&account=lab",
  CUDA_VISIBLE_DEVICES: "0,1",
  SLURM_JOB_ID: "7",
  SLURMD_NODENAME: "box",
};

const plan = (words: string, env: Variables = {}) =>
  planStep(readSrunOptions(`${words} work`.trim().split(" ")), { ...JOB, ...env });

test.each<[string, Variables, { tasks: number; heldCpus: number }]>([
  ["", {}, { tasks: 1, heldCpus: 1 }],
  ["-c 2", {}, { tasks: 2, heldCpus: 4 }],
  ["-c 4", {}, { tasks: 1, heldCpus: 0 }],
  ["-c 4 --exact", {}, { tasks: 1, heldCpus: 4 }],
  ["-c 4 --exclusive", {}, { tasks: 1, heldCpus: 4 }],
  ["-n 1 -c 9", {}, { tasks: 1, heldCpus: 0 }],
  ["", { SLURM_NTASKS: "2", SLURM_CPUS_PER_TASK: "2" }, { tasks: 2, heldCpus: 4 }],
  ["-n 3 --overlap", {}, { tasks: 3, heldCpus: 0 }],
  ["-n 3", { SLURM_STEP_ID: "0" }, { tasks: 3, heldCpus: 0 }],
  ["-n 8 -O", {}, { tasks: 8, heldCpus: 4 }],
  ["-n 8", { SLURM_OVERCOMMIT: "1" }, { tasks: 8, heldCpus: 4 }],
  ["-n 8", { [REQUESTED_CPUS]: "8" }, { tasks: 8, heldCpus: 4 }],
  ["-N 2", { SLURM_JOB_NUM_NODES: "2" }, { tasks: 1, heldCpus: 1 }],
])("srun %s with %j has %j", (words, env, expected) => {
  expect(plan(words, env)).toMatchObject(expected);
});

test.each<[string, readonly (string | undefined)[]]>([
  ["-n 2", [undefined, undefined, undefined, undefined]],
  ["-n 2 --exact", ["2", undefined, undefined, undefined]],
  ["-n 1 -c 3", ["3", "3", undefined, undefined]],
  ["--ntasks-per-node 2 -O", [undefined, undefined, "2", "1"]],
  ["--ntasks-per-node 2 -n 1", [undefined, undefined, undefined, undefined]],
])("srun %s overrides only the variables that its options concern", (words, values) => {
  const { variables } = plan(words);

  const names = ["CPUS_ON_NODE", "CPUS_PER_TASK", "NTASKS_PER_NODE", "OVERCOMMIT"];
  expect(names.map((name) => variables[`SLURM_${name}`])).toEqual([...values]);
});

test("srun limits the wait for the other tasks only with --wait above 0", () => {
  const waits = ["", "-W 0", "-W 5"].map((words) => plan(words).waitSeconds);

  expect(waits).toEqual([null, null, 5]);
});

test.each([
  ["-A lab", "-A other"],
  ["--gres none", "--gres ssd:2"],
  ["--gres gpu:2", "--gres gpu:1"],
  ["--gpus 2", "--gpus 3"],
  ["-n 2 --gpus-per-task 1", "-n 1 --gpus-per-task 1"],
  ["-t 1:00:00", "-t 30"],
  ["-p nl", "-p gpu"],
  ["--jobid 7", "--jobid 8"],
  ["-w localhost", "-w other"],
  ["-w box.example.com", "-w other.box"],
  ["-N 1-4", "-N 2"],
  ["--mpi none", "--mpi pmix"],
  ["--export ALL", "--export NONE"],
  ["-n 4", "-n 5"],
  ["-n 1", "-n 0"],
  ["first", "first : second"],
])("srun accepts %s, and rejects %s", (accepted, rejected) => {
  expect(() => plan(accepted)).not.toThrow();
  expect(() => plan(rejected)).toThrow();
});

const GIB = 2 ** 30;
const size = (cpus: number, gib: number, gpus = 0) => ({ cpus, memoryBytes: gib * GIB, gpus });

test.each([
  [[size(4, 64), size(16, 64)], size(8, 8), 0],
  [[size(2, 8), size(6, 8), size(4, 8)], size(6, 8), 1],
  [[size(1, 64), size(8, 1)], size(8, 8), 0],
])("a job gets as much of its tasks' total as the best node has, case %#", (nodes, fit, count) => {
  const total = size(8, 8);

  const granted = fitTasks({ oneTask: size(2, 2), total, variables: {}, warnings: [] }, nodes);

  expect(granted).toEqual(fit);
  expect(reductionWarnings(total, granted)).toHaveLength(count);
});

test.each<[Variables, string | undefined, string | undefined]>([
  [{}, undefined, undefined],
  [{ "mail-type": "end" }, undefined, "add --mail-user"],
  [{ "mail-user": "a@example.com" }, undefined, "add END or FAIL"],
  [{ "mail-user": "a@example.com", "mail-type": "NONE" }, undefined, undefined],
  [{ "mail-user": "a@example.com", "mail-type": "FAIL" }, "failure", undefined],
  [{ "mail-user": "a@example.com", "mail-type": "END,FAIL" }, "any", undefined],
  [{ "mail-user": "a@example.com", "mail-type": "ALL" }, "any", "only when the job ends"],
  [{ "mail-user": "a@example.org", "mail-type": "END" }, undefined, "cannot send email"],
])("the mail options %j notify on %p, and warn %p", async (options, when, warning) => {
  const mail = await readMailOptions(new Map(Object.entries(options)), async () => ["example.com"]);

  expect(mail.notify.map((one): string => one.when)).toEqual(when ? [when] : []);
  expect(mail.warnings).toEqual(warning ? [expect.stringContaining(warning)] : []);
});

test("a list of hosts keeps its zeros, and rejects an empty, reversed or huge range", () => {
  expect(expandHosts("a[08-09,3]x[1-2],b")).toEqual([
    "a08x1",
    "a08x2",
    "a09x1",
    "a09x2",
    "a3x1",
    "a3x2",
    "b",
  ]);
  for (const list of ["a[]", "a[2-1]", "a[1-300]b[1-300]"]) {
    expect(() => expandHosts(list)).toThrow("is not a list");
  }
});
