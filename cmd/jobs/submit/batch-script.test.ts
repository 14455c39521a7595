import { expect, test } from "bun:test";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { Invocation } from "../../cli/invocation.ts";
import type { World } from "../../cli/world.ts";
import { Uploads } from "../../uploads/uploads.ts";
import { parseSpec, readSpecFile } from "./spec-file.ts";

/** The job of a script with these options, and the warnings about them. */
async function jobOf(...options: readonly string[]) {
  const said: string[] = [];
  const lines = options.map((option) => `#SBATCH ${option}\n`);
  const text = `#!/bin/bash\n${lines.join("")}\nmake\n#SBATCH --time=1\n`;
  const world = {
    readInput: async () => text,
    err: (line: string) => void said.push(line),
  } as unknown as World;
  const invocation = new Invocation({ flags: new Map(), positionals: [], command: [] });
  const { fields, written, faultOf } = await readSpecFile("-", {
    invocation,
    world,
    uploads: new Uploads({ invocation, world }),
  });
  return { job: await parseSpec(fields, written, faultOf), said, text };
}

test("an sbatch script is sent unchanged and gets Slurm's variables", async () => {
  const { job, said, text } = await jobOf("-J 'my job' --cpus-per-task=2 # two", "-n1", "-N 1");

  const [file] = job.files;
  expect(Buffer.from(file?.content ?? "", "base64").toString()).toBe(text);
  expect(job.driver).toBe("process");
  expect(job.command.at(-1)).toBe(file?.path ?? "");
  expect(job.env).toMatchObject({ SLURM_JOB_NAME: "my job", SLURM_CPUS_PER_TASK: "2" });
  expect(said).toEqual([]);
});

const array = (items: readonly number[], maxParallel = 0) => ({
  array: { count: items.length, items: items.map(String), maxParallel, only: [] },
});

test.each<[string, object]>([
  ["--job-name=a --job-name=b", { name: "b" }],
  ["--mem=4000", { resources: { cpuMillis: 1_000, memoryBytes: 4000 * 2 ** 20, pids: 128 } }],
  ["--mem-per-cpu 2G -c4", { resources: { cpuMillis: 4_000, memoryBytes: 2 ** 33, pids: 128 } }],
  ["--time=90", { timeoutMillis: 90 * 60_000 }],
  ["--time=1:30", { timeoutMillis: 90_000 }],
  ["-t 01:30:00", { timeoutMillis: 90 * 60_000 }],
  ["--time=2-12", { timeoutMillis: 60 * 3_600_000 }],
  ["--time=1-0:30", { timeoutMillis: 24.5 * 3_600_000 }],
  ["--array=1-3%2", array([1, 2, 3], 2)],
  ["-a 0,4,10-14:2", array([0, 4, 10, 12, 14])],
  ["--gres=gpu:2", { gpus: "2" }],
  ["--no-requeue", { onLost: "fail" }],
  ["--dependency=singleton -J x", { concurrency: { key: "x", overlap: "queue" } }],
  [
    "-d afterok:a:b,afterany:c",
    {
      after: [
        { job: "a", when: "success" },
        { job: "b", when: "success" },
        { job: "c", when: "any" },
      ],
    },
  ],
])("#SBATCH %s is supported", async (options, expected: Partial<JobSpec>) => {
  const { job, said } = await jobOf(options);

  expect(job).toMatchObject(expected);
  expect(said).toEqual([]);
});

test("each unsupported option is reported once, with its alternative", async () => {
  const { said } = await jobOf("--output=a.txt -n 8", "--output=b.txt --exclusive");

  expect(said).toEqual([
    "standard input: --output=b.txt is ignored: use nl logs\n",
    "standard input: --ntasks=8 is ignored: use --array N, or --cpu N for one task\n",
    "standard input: --exclusive is ignored: nl has no equivalent\n",
  ]);
});

test.each(["--array=0-9999999999", "--array=3-1", "--dependency=after:12+5"])(
  "%s is rejected if ignoring it would change what runs",
  async (option) => {
    const rejection: unknown = await jobOf(option).catch((error: unknown) => error);

    expect(String(rejection)).toContain(`standard input: ${option} is not supported`);
  },
);
