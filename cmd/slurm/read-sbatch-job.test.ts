import { expect, test } from "bun:test";
import type { World } from "../cli/world.ts";
import { isKnownOption } from "../jobs/submit/batch/directives.ts";
import { SBATCH_HINTS } from "../jobs/submit/batch/option-hints.ts";
import { planStep, readSrunOptions } from "./plan-step.ts";
import { readSbatchJob } from "./read-sbatch-job.ts";

const GIB = 2 ** 30;
const NODES = [
  { cpus: 8, memoryBytes: 4 * GIB, gpus: 2 },
  { cpus: 4, memoryBytes: 16 * GIB, gpus: 0 },
];

function read(line: string, directives: readonly string[] = [], env: World["env"] = {}, body = "") {
  const script = ["#!/bin/sh", ...directives.map((one) => `#SBATCH ${one}`), body].join("\n");
  const world = { env, readInput: () => Promise.resolve(script) } as unknown as World;
  return readSbatchJob(line.match(/\S+/g) ?? [], world, {
    resolveId: (id) => Promise.resolve(`sb${id}`),
    mailDomains: async () => ["example.com"],
    nodeSizes: () => Promise.resolve(NODES),
  });
}

test("the command line overrides sbatch's variables, which override the script", async () => {
  const directives = ["-J script", "-t 1", "-c 2", "--mem 1G", "--parsable"];
  const env = { SBATCH_JOB_NAME: "variable", SBATCH_TIMELIMIT: "2" };

  const { spec, switches, warnings } = await read("-WJline --mem-per-cpu 100", directives, env);

  expect(spec).toMatchObject({ name: "line", timeoutMillis: 120_000, here: process.cwd() });
  expect(spec.resources).toMatchObject({ cpuMillis: 2_000, memoryBytes: 200 * 2 ** 20 });
  expect([...switches]).toEqual(["parsable", "wait"]);
  expect(warnings).toEqual([]);
});

test("resolves the ids of dependencies", async () => {
  const { spec } = await read("-d afterok:0000000001:0000000002,afternotok:0000000003");

  expect(spec.after.map(({ job, when }) => `${job} ${when}`)).toEqual([
    "sb0000000001 success",
    "sb0000000002 success",
    "sb0000000003 failure",
  ]);
});

test("an empty dependency is none", async () => {
  expect((await read("--dependency=")).spec.after).toEqual([]);
});

test("an array from 0 needs no items, so that it can have the maximum size", async () => {
  expect((await read("-a 0-99999%5")).spec.array).toMatchObject({ count: 100_000, maxParallel: 5 });
  expect((await read("-a 3")).spec.array).toMatchObject({ count: 1, items: ["3"] });
});

const OWN = {
  LR: "0.1",
  TOKENIZERS_PARALLELISM: "false",
  HF_TOKEN: "t",
  AWS_SECRET_ACCESS_KEY: "k",
  DATABASE: "postgres://ann:pw@db/x",
  SLURM_ARRAY_TASK_ID: "7",
  NL_JOB_ID: "outer",
};

test.each([
  ["", { LR: "0.1", TOKENIZERS_PARALLELISM: "false" }],
  ["--export=LR=2,ALL,HF_TOKEN", { LR: "2", TOKENIZERS_PARALLELISM: "false", HF_TOKEN: "t" }],
  ["--export=LR", { LR: "0.1" }],
  ["--export=NONE", {}],
])("%p passes on the caller's variables, but credentials only by name", async (line, passed) => {
  const { spec } = await read(line, [], OWN);

  expect(Object.fromEntries(Object.entries(spec.env).filter(([name]) => name in OWN))).toEqual(
    passed,
  );
});

test("reports ignored options, and a withheld variable that the script reads", async () => {
  const { warnings } = await read("--signal USR1@60", [], OWN, "srun train $LR $HF_TOKEN");

  expect(warnings).toEqual([
    "--signal=USR1@60 is ignored: nl has no equivalent",
    "the script reads HF_TOKEN, which this job does not have; use --export=ALL,HF_TOKEN",
    "withheld as credentials: AWS_SECRET_ACCESS_KEY, DATABASE; pass one with --export=ALL,NAME",
  ]);
});

test.each([`HF_TOKEN=\${HF_TOKEN:-none}`, "echo HF_TOKEN=$HF_TOKEN", "MY_HF_TOKEN=1; a $HF_TOKEN"])(
  "reports a withheld variable that %p only seems to set",
  async (body) => {
    const { warnings } = await read("", [], OWN, body);

    expect(warnings[0]).toContain("the script reads HF_TOKEN");
  },
);

test("a number of tokens is not a credential", async () => {
  const { spec } = await read("", [], { MAX_TOKENS: "512", API_TOKENS: "a1,b2" });

  expect(spec.env["MAX_TOKENS"]).toBe("512");
  expect(spec.env).not.toHaveProperty("API_TOKENS");
});

test("--export does not split at a quoted comma", async () => {
  const { spec } = await read(`--export='A=1,ALL,2',"B=3,4",C='5,6',D=it's`, [], OWN);

  expect(spec.env).toMatchObject({ A: "1,ALL,2", B: "3,4", C: "'5,6'", D: "it's" });
  expect(spec.env).not.toHaveProperty("LR");
});

test.each([
  ["--bogus", "the option --bogus is not supported"],
  ["-t", "the option -t needs a value"],
  ["-a 4294967299", "--array has an index above 2147483647"],
  ["--hold", "--hold is not supported"],
  ["-d after:1", "--dependency=after:1 is not supported"],
  ["--wrap true job.sh", "--wrap cannot be used with the script job.sh"],
])("rejects %s", async (line, message) => {
  await expect(read(line)).rejects.toThrow(message);
});

test.each([
  ["-n 4 --mem-per-cpu=4G", "4 CPUs, 16 GiB, GPUs: ", ""],
  ["-n 2 --gpus-per-task=1 --mem-per-gpu=1G", "2 CPUs, 2 GiB, GPUs: 2", ""],
  ["-n 2 --gres=gpu:2 --cpus-per-gpu=3 --mem=1G", "6 CPUs, 1 GiB, GPUs: 2", ""],
  ["-n 64 --mem=1G", "8 CPUs, 1 GiB, GPUs: ", "the 64 CPUs of all tasks, so the job gets 8 CPUs"],
  ["-n 64 --mem=8G", "4 CPUs, 8 GiB, GPUs: ", "the 64 CPUs of all tasks, so the job gets 4 CPUs"],
  ["-n 4 --gpus-per-task=1 --mem=1G", "4 CPUs, 1 GiB, GPUs: 2", "the 4 GPUs of all tasks"],
  ["-n 2 -c 8 --mem-per-cpu=512", "8 CPUs, 4 GiB, GPUs: ", "16 CPUs and 8192 MiB of memory of"],
  ["-n 2 -c 16 --mem=1G", "32 CPUs, 1 GiB, GPUs: ", ""],
  ["-N 2 -n 6 --mem=1G", "3 CPUs, 1 GiB, GPUs: ", "requests 2 nodes, but runs on one"],
])("%s gets %s", async (line, granted, warning) => {
  const { spec, warnings } = await read(line);

  const { cpuMillis, memoryBytes } = spec.resources;
  expect(`${cpuMillis / 1_000} CPUs, ${memoryBytes / GIB} GiB, GPUs: ${spec.gpus}`).toBe(granted);
  expect(warnings).toEqual(warning === "" ? [] : [expect.stringContaining(warning)]);
});

test.each([
  ["-n 2", "cd a && X=1 srun --pty bash", "the option --pty is not supported"],
  ["-n 2", "for i in 1 2; do srun -l \\\n  -n3 a & done", "3 tasks need 3 CPUs"],
  ["-N 2", "time srun ./solver", "srun in a job with 2 nodes"],
  ["-n 4 --ntasks-per-node=2", "a=$(srun -n4 b)", "srun in a job with 2 nodes"],
  ["-w a,b --ntasks-per-node=2", "srun a", "srun in a job with 2 nodes"],
  ["--nodelist=n[01-03],n02", "srun a", "srun in a job with 3 nodes"],
  ["-w a,a -n 2", "srun a", ""],
  ["-N1 -w n[1-4] -n 2", "srun a", ""],
  ["-n1 -w a,b", "srun a", ""],
  ["-N1-2 -w a,b,c", "srun a", "srun in a job with 2 nodes"],
  ["-N3 -w a,b", "srun a", "srun in a job with 3 nodes"],
  ["-w n[3-1]", "srun a", "an unreadable list of hosts"],
  ["-F /missing/hosts", "srun a", "an unreadable list of hosts"],
  ["-n 2", "srun -n1 a : -n1 b", "a step of several programs"],
  ["-n 2", "srun a b:c", ""],
  ["-n 2", "srun --mpi=pmix a", "use mpirun"],
  ["-N 2", "srun -N1 -n1 a --pty", ""],
  ["-n 2", 'srun -n "$SLURM_NTASKS" -c $((4 / 2)) --mem=1G a; echo srun --pty # ; srun -x', ""],
])("with %s, %j is checked at submission", async (line, body, expected) => {
  const { warnings } = await read(line, [], {}, body);

  const ofSrun = warnings.filter((warning) => warning.includes("srun"));

  expect(ofSrun).toEqual(expected === "" ? [] : [expect.stringContaining(expected)]);
});

test("hints name only options of sbatch, and no --export for a variable of Slurm", async () => {
  const line = "-p long -q high -A lab -C fast --gres=gpu:a100:1,tmp:1 --mem=x";
  const { warnings } = await read(line, [], {}, "echo $SLURM_TMPDIR $SLURMD_NODENAME");

  const named = [...warnings, ...Object.values(SBATCH_HINTS)].join().match(/(?<=--)[a-z-]+/g) ?? [];

  expect(named.filter((option) => !isKnownOption(option))).toEqual([]);
  expect(warnings.at(-1)).toBe("the script reads SLURM_TMPDIR, which this job does not have");
});

test.each([
  ["-N2 -n4", "srun -N $SLURM_JOB_NUM_NODES -n $SLURM_NTASKS solve", 1],
  ["-N2 -n4", 'srun --ntasks="${SLURM_NTASKS}" solve', 1],
  ["-N2 -n4", "srun -N1 -n2 solve", 1],
  ["-N2", "srun -n $SLURM_NNODES solve", 1],
  ["-N2", "srun -N $SLURM_NNODES -n1 solve", 0],
  ["--gres=gpu:1", "srun --gres=gpu:1 --gpus-per-node=1 --gpus-per-task=1 -G1 train", 0],
  ["-G2 -n2", "srun --gres=gpu:a100:2 --gpus-per-task=1 train", 0],
  ["--gres=gpu:2", "srun --gres=gpu:1 train", 1],
  ["-n1", "srun --gres=gpu:1 train", 1],
  ["-t 60 -p gpu", "srun -t 1:00:00 -p gpu --jobid $SLURM_JOB_ID -w $head train", 0],
  ["-t 60", "srun -t 5 train", 1],
  ["-p gpu", "srun -p other train", 1],
  ["-n1", "srun --jobid=77 train", 1],
  ["-N2 -n4", "srun -N1 -n1 solve", 0],
  ["-N1 -n4", "srun -N $SLURM_JOB_NUM_NODES -n $SLURM_NTASKS solve", 0],
])("with %s, `%s` has %d warnings that it will fail", async (line, body, count) => {
  const { warnings } = await read(line, [], {}, body);

  expect(warnings.filter((text) => text.includes("srun will fail"))).toHaveLength(count);
});

test.each([
  ["-N2 --ntasks-per-node=1", "2"],
  ["-N2 -n2", "2"],
  ["-n3 --ntasks-per-node=1", "3"],
  ["-N2-4 --ntasks-per-node=3", "6"],
  ["-N2 -n5", "5"],
  ["-w a,b --ntasks-per-node=2", "4"],
])("with %s, the variables count all %s tasks, and srun rejects them", async (line, tasks) => {
  const { spec, warnings } = await read(line, [], {}, "srun -n $SLURM_NTASKS solve");

  expect(spec.env).toMatchObject({
    SLURM_NTASKS: tasks,
    SLURM_NPROCS: tasks,
    SLURM_TASKS_PER_NODE: tasks,
  });
  expect(warnings).toContainEqual(expect.stringContaining("srun will fail"));
});

test("the hint for a large script names no option of nl submit", async () => {
  const reading = read("", [], {}, "# data\n".repeat(20_000));

  await expect(reading).rejects.toMatchObject({
    error: {
      message: expect.stringContaining("128 KiB"),
      hint: expect.not.stringMatching(/--upload|--here/),
    },
  });
});

test.each(["--tasks-per-node=4", "--tasks 4", "--gpus=2 --ntasks-per-gpu=2"])(
  "%s requests four tasks",
  async (directive) => {
    const { spec, warnings } = await read("", [directive], {}, "srun solve");

    expect([spec.env["SLURM_NTASKS"], ...warnings]).toEqual(["4"]);
  },
);

test.each(["--ntask=4", "--n-tasks=4", "--ntasks_per_node=4", "--node=2", "--ntasks-per-gpu=2"])(
  "srun fails if %s was ignored",
  async (directive) => {
    const { warnings } = await read("", [directive], {}, "srun solve");

    expect(warnings.at(-1)).toContain(`srun in a job with ${directive} is not supported`);
  },
);

test.each(["ntasks", "nodes", "ntasks-per-node", "tasks-per-node"])(
  "no typing error in --%s lets srun run one task of several",
  async (name) => {
    const typos = [...name].flatMap((letter, at) => {
      const [before, after] = [name.slice(0, at), name.slice(at + 1)];
      const swapped = after.slice(0, 1) + letter + after.slice(1);
      return [after, swapped, `x${after}`, letter + letter + after].map((rest) => before + rest);
    });

    for (const typo of typos) {
      const { spec, warnings } = await read("", [`--${typo}=4`], {}, "srun solve");

      const isRejected = warnings.some((warning) => warning.includes("srun will fail"));
      expect(isRejected || spec.env["SLURM_NTASKS"] === "4", typo).toBe(true);
    }
  },
);

test.each(["--notes=draft", "--nice=4", "--ntasks-per-core=2", "--nodse=1"])(
  "srun runs although %s was ignored",
  async (directive) => {
    const { warnings } = await read("", [directive], {}, "srun solve");

    expect(warnings.join()).not.toContain("srun will fail");
  },
);

test("warns about each use of scontrol but show hostnames", async () => {
  const { warnings } = await read(
    "",
    [],
    {},
    "a=$(scontrol show hostnames $b); scontrol requeue 7",
  );

  expect(warnings).toEqual([expect.stringContaining("scontrol requeue 7 is not supported")]);
});

test.each([
  ["torchrun --nnodes $SLURM_NNODES train.py # not srun", "1"],
  ["mpirun -n $SLURM_JOB_NUM_NODES solve", "1"],
  ["n=$SLURM_NNODES; srun -n $n solve", "2"],
  ["./start-steps.sh", "2"],
])("of two requested nodes, `%s` sees %s, and srun rejects that count", async (body, nodes) => {
  const { env } = (await read("-N2", [], {}, body)).spec;

  expect(env).toMatchObject({ SLURM_NNODES: nodes, SLURM_JOB_NUM_NODES: nodes });
  expect(() => planStep(readSrunOptions(["-n", nodes, "solve"]), env)).toThrow("2 nodes");
});

test.each([
  ["--mail-user=a@example.com --mail-type=END,FAIL", ["any"], []],
  ["--mail-user=a@example.com,b@example.com --mail-type=fail", ["failure", "failure"], []],
  ["--mail-user=a@example.com --mail-type=BEGIN,FAIL", ["failure"], ["BEGIN: nl sends email only"]],
  ["--mail-user=a@example.com --mail-type=NONE", [], []],
  ["--mail-user=a@example.com", [], ["add END or FAIL"]],
  ["--mail-user=a@example.org --mail-type=END", [], ["--mail-user=a@example.org is ignored"]],
  ["--mail-type=END", [], ["add --mail-user"]],
])("%s notifies on %j", async (line, whens, expected) => {
  const { spec, warnings } = await read("", [line]);

  expect<string[]>(spec.notify.map(({ when }) => when)).toEqual(whens);
  expect(warnings).toEqual(expected.map((text) => expect.stringContaining(text)));
});
