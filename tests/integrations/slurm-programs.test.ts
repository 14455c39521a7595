import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { World } from "../../cmd/cli/world.ts";
import { runSlurmCommand } from "../../cmd/slurm/run-slurm-command.ts";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { ENVIRONMENTS, isMissing } from "../support/requirements.ts";

/** The links of `nl slurm link`, called by scripts and by the programs that know Slurm. */

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
afterAll(() => lab.close());

type Texts = Readonly<Record<string, string>>;

/** Runs a script in a new directory with these files, and returns its lines. It must succeed. */
async function run(name: string, script: string, files: Texts = {}): Promise<readonly string[]> {
  const cwd = lab.path(name);
  mkdirSync(cwd);
  for (const [file, text] of Object.entries(files)) writeFileSync(join(cwd, file), text);
  const PATH = [lab.path("bin"), join(ENVIRONMENTS.python, "bin"), lab.env["PATH"]].join(":");
  const env = { ...cluster.env, PATH, USER: "ann" };
  const child = Bun.spawn(["bash", "-e", "-c", HELPERS + script], { cwd, env, stderr: "pipe" });
  const [stdout, stderr] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  expect(await child.exited, stdout + stderr).toBe(0);
  return stdout.trimEnd().split("\n");
}

const HELPERS = `
nl_id() { printf sb%010d "$1"; }
fails() { if "$@" 2>.error; then echo "succeeded: $*"; else head -1 .error; fi; }
`;

beforeAll(async () => {
  await installBinary(lab.path("bin", "nl"));
  expect(await cluster.up("--driver", "process")).toMatchObject({ code: 0 });
  await run("link", `nl slurm link ${lab.path("bin")}`);
});

describe("from a script", () => {
  test("a job has its id, directory, variables, arguments and output files", async () => {
    const job = `#!/bin/bash
#SBATCH -a 4,8 -o %A_%a.out
echo $SLURM_ARRAY_JOB_ID $SLURM_JOB_ID $LR "$1"
srun -o step-%j.out sh -c 'echo step; exit 3' || echo $?`;

    const lines = await run(
      "ids",
      `id=$(LR=0.1 sbatch --parsable --wait job.sh 'a  b'); echo $id
      cat \${id}_8.out step-$((id + 2)).out
      sacct -nP -j $id -o JobID,JobIDRaw,JobName,User,State
      one=$(sbatch --parsable --wait --wrap 'echo $SLURM_JOB_ID; exit 7') || echo $?
      test "$(cat slurm-$one.out)" = $one
      nl rm -q $(nl_id $one) >/dev/null; sacct -nP -j $one -o State,ExitCode
      lost=$(sbatch --parsable --wait -D missing --wrap true) || sacct -nP -j $lost -o ExitCode
      test $lost -gt $one`,
      { "job.sh": job },
    );

    const id = Number(lines[0]);
    expect(lines.slice(1)).toEqual([
      ...[`${id} ${id + 2} 0.1 a  b`, "3", "step"],
      ...[`${id}_4|${id + 1}|job.sh|ann|COMPLETED`, `${id}_8|${id + 2}|job.sh|ann|COMPLETED`],
      ...["7", "FAILED|7:0", "1:0"],
    ]);
  });

  test("dependencies wait, the lists have Slurm's layout, and elements can be cancelled", async () => {
    const lines = await run(
      "queue",
      `first=$(sbatch --parsable -J queue -a 0-199%1 -t 90 --wrap 'sleep 600')
      next=$(sbatch --parsable -J queue -d afterok:$first --wrap true); echo $first $next
      until test "$(squeue -h -j \${first}_0 -o %t)" = R; do sleep 0.1; done
      scancel \${first}_5 "\${first}_[7-150]"
      fails scancel \${first}_1 999
      squeue -n queue -t PD
      squeue --noheader -o '%i %t %l' -t all -u ann -j \${first}_0,\${first}_5
      sacct -j $next
      scancel --me -n queue; nl wait $(nl_id $first) >/dev/null 2>&1 || squeue -h -n queue`,
    );

    const [first, next] = (lines[0] ?? "").split(" ");
    expect(lines.slice(1)).toEqual([
      "error: there is no job 999",
      "             JOBID PARTITION     NAME     USER ST       TIME  NODES NODELIST(REASON)",
      `${`${first}_[2-4,6,151-199%1]`.slice(0, 18)}        nl    queue      ann PD       0:00      1 (JobArrayTaskLimit)`,
      `${next?.padStart(18)}        nl    queue      ann PD       0:00      1 (Dependency)`,
      `${first}_5 CA 1:30:00`,
      `${first}_0 R 1:30:00`,
      "JobID           JobName  Partition    Account  AllocCPUS      State ExitCode ",
      "------------ ---------- ---------- ---------- ---------- ---------- -------- ",
      `${next?.padEnd(12)}      queue         nl                     1    PENDING      0:0`,
    ]);
  });

  test("a singleton waits for all earlier jobs of its name", async () => {
    const lines = await run(
      "singleton",
      `first=$(sbatch --parsable -J single --wrap 'sleep 600')
      last=$(sbatch --parsable -J single -d singleton --wrap true)
      both=$(sbatch --parsable -J single -d singleton,afterok:$first:$first --wrap true)
      squeue -h -j $last -o %r; scancel $first
      nl wait $(nl_id $last) $(nl_id $both) >/dev/null 2>&1 || sacct -nP -j $last,$both -o State`,
    );

    expect(lines).toEqual(["Dependency", "COMPLETED", "CANCELLED"]);
  });

  test("another user sees a job under its owner's name, and cannot cancel it", async () => {
    const lines = await run(
      "users",
      `id=$(sbatch --parsable -J users --wrap 'sleep 600')
      nl certs issue --user bob --role submitter --out bob >/dev/null
      bob() { USER=bob NL_CERT=bob/client.pem NL_KEY=bob/client-key.pem "$@"; }
      test "$(bob squeue -h -n users -o %u)" = "$(nl whoami -o json | grep -Po '"user": *"\\K[^"]+')"
      bob squeue -h --me; bob scancel -n users; bob fails scancel $id
      squeue -h --me -n users -o %j; scancel $id`,
    );

    expect(lines).toEqual([expect.stringMatching(/^error: permission denied/), "users"]);
  });

  test("an srun that will be rejected gets a warning, and then a note on the job", async () => {
    const lines = await run(
      "rejected-step",
      `id=$(sbatch --parsable --wait --wrap 'srun --pty true 2>/dev/null; true' 2>warning)
      cat warning; sacct -nP -j $id -o State; nl inspect $(nl_id $id) | grep -om1 'srun rejected a step'`,
    );

    expect(lines).toEqual([
      "sbatch: warning: the script's srun will fail: the option --pty is not supported; nl help slurm",
      ...["COMPLETED", "srun rejected a step"],
    ]);
  });

  test("a rerun has its own number, and keeps the original's files", async () => {
    const lines = await run(
      "rerun",
      `id=$(sbatch --parsable --wait --wrap 'mkdir run-$SLURM_JOB_ID; echo $NL_JOB_ID')
      nl rerun --wait $(nl_id $id) >/dev/null 2>&1
      grep -cx $(nl_id $id) slurm-$id.out; ls -d run-* slurm-* | wc -l`,
    );

    expect(lines).toEqual(["1", "4"]);
  });

  test("a request that no node can meet gets a warning and a reason", async () => {
    const lines = await run(
      "unmet",
      `for request in --mem=9000G '-c 999 -a 3-4' --gres=gpu:9 --licenses=matlab; do
        id=$(sbatch --parsable $request --wrap true 2>warning)
        grep -o 'no node can run this job' warning; squeue -h -j $id -o %R; scancel $id
      done`,
    );

    expect(lines).toEqual(
      ["MiB of memory", "cpu", "GPUs?", "matlab"].flatMap((what) => [
        "no node can run this job",
        expect.stringMatching(new RegExp(`^\\(PartitionConfig, n\\d .*${what}`)),
      ]),
    );
  });

  test("srun passes a signal on to its tasks", async () => {
    const job = `#!/bin/bash
#SBATCH -n 2 -o out
srun sh -c 'trap "echo caught; exit" USR1; touch ready$SLURM_PROCID; while :; do sleep 0.1; done' 2>errors &
until [ -e ready0 ] && [ -e ready1 ]; do sleep 0.1; done
kill -USR1 $!; wait`;

    const lines = await run("signal", "sbatch -QW job.sh; cat out", { "job.sh": job });

    expect(lines).toEqual(["caught", "caught"]);
  });

  test("SIGTERM ends sbatch --wait, also if its streams are one pipe", async () => {
    const lines = await run(
      "interrupted",
      `sbatch --wait -J interrupted --wrap 'touch started; sleep 60' >/dev/null 2>&1 &
      until [ -e started ]; do sleep 0.1; done
      kill $!; wait $! || echo $?; scancel -n interrupted`,
    );

    expect(lines).toEqual(["143"]);
  });

  test("squeue forgets a job five minutes after it has finished", async () => {
    const [id = ""] = await run("forgotten", "sbatch --parsable --wait --wrap true");
    const squeueAfter = (minutes: number): Promise<number> => {
      const now = () => Date.now() + minutes * 60_000;
      const world = { env: cluster.env, now, out() {}, err() {} } as unknown as World;
      return runSlurmCommand("squeue", ["-j", id], world);
    };

    expect(await squeueAfter(0)).toBe(0);
    await expect(squeueAfter(6)).rejects.toThrow("Invalid job id specified");
  });

  test("rejects by name what it does not support", async () => {
    const lines = await run(
      "rejections",
      `fails squeue --sort=i; fails squeue -o '%i %b'; fails sacct -o JobID,MaxRSS
      fails squeue -j 999; fails sbatch -d afterok:999 --wrap true
      fails sacct -j ''; fails squeue -t ''
      fails scancel; fails scancel --user=; fails scancel -s USR1 1; fails srun true
      sbatch -QW -N 4 -o tasks --wrap 'srun echo once' || head -1 tasks`,
    );

    expect(lines.map((line) => line.replace("error: ", ""))).toEqual([
      "the option --sort is not supported",
      "the format %b is not supported",
      "the field MaxRSS is not supported",
      "Invalid job id specified",
      "--dependency: there is no job 999",
      "the option --jobs needs a value",
      "the option --states needs a value",
      "no job is specified",
      "the option --user needs a value",
      "--signal without --batch is not supported",
      "srun outside a batch job is not supported",
      "srun in a job with 4 nodes is not supported",
    ]);
  });
});

describe.skipIf(isMissing("slurm-libraries"))("Python", () => {
  test("submitit maps a function, and reports a failure, a timeout and a cancellation", async () => {
    const main = `import submitit, time
def executor(**parameters):
    made = submitit.AutoExecutor(folder="logs")
    made.update_parameters(**{"timeout_min": 5, **parameters})
    return made
def divide(a, b):
    return a // b
def error_text(job):
    try:
        job.result()
    except Exception as error:
        return f"{type(error).__name__} {error}"
print(executor().cluster)
late = executor(slurm_additional_parameters={"time": "0:02"}).submit(time.sleep, 600)
cancelled = executor(slurm_array_parallelism=1).map_array(time.sleep, [600] * 3)
for job in reversed(cancelled):
    job.cancel()
failing = executor().submit(divide, 1, 0)
own_id = executor().submit(lambda: submitit.JobEnvironment().job_id)
print([job.result() for job in executor().map_array(divide, [10, 20, 30], [2] * 3)])
print(own_id.result() == own_id.job_id)
print(all(part in error_text(failing) for part in ["FailedJobError", "in divide", "ZeroDivisionError"]))
for job in [late, *cancelled]:
    while not job.done(force_check=True):
        time.sleep(0.5)
print(late.state, *[job.state for job in cancelled])
late._results_timeout_s = 0
print(error_text(late).split()[0])
`;

    expect(await run("submitit", "python main.py", { "main.py": main })).toEqual([
      ...["slurm", "[5, 10, 15]", "True", "True"],
      ...["TIMEOUT CANCELLED CANCELLED CANCELLED", "UncompletedJobError"],
    ]);
  });

  test("submitit runs several tasks in each element", async () => {
    const main = `import submitit
def work(number):
    return number * 10 + submitit.JobEnvironment().global_rank
executor = submitit.AutoExecutor(folder="logs")
executor.update_parameters(timeout_min=5, tasks_per_node=2)
print([job.results() for job in executor.map_array(work, [1, 2])])
`;

    const lines = await run("tasks", "python main.py", { "main.py": main });

    expect(lines).toEqual(["[[10, 11], [20, 21]]"]);
  });

  test("Hydra runs a sweep as an array", async () => {
    const app = `import hydra, os
@hydra.main(version_base=None)
def main(config):
    open(f"rate-{config.rate}", "w").write(f"{config.rate} {os.environ['SLURM_ARRAY_TASK_ID']}\\n")
if __name__ == "__main__":
    main()
`;
    const sweep =
      "python app.py --multirun hydra/launcher=submitit_slurm +rate=1,2 >&2; cat rate-*";

    expect(await run("hydra", sweep, { "app.py": app })).toEqual(["1 0", "2 1"]);
  });

  test("dask-jobqueue starts a worker, computes on it and cancels it", async () => {
    const main = `import os
from dask_jobqueue import SLURMCluster
from distributed import Client
local = {"host": "127.0.0.1", "dashboard": False, "dashboard_address": "127.0.0.1:0"}
flags = ["--host 127.0.0.1", "--no-dashboard"]
worker = {"cores": 1, "memory": "1GB", "death_timeout": 600, "worker_extra_args": flags}
with SLURMCluster(scheduler_options=local, **worker) as cluster:
    cluster.scale(jobs=1)
    with Client(cluster) as client:
        print(client.submit(sum, client.map(abs, [-1, -2, -3])).result())
        [job_id] = [job.job_id for job in cluster.workers.values()]
        print(client.submit(os.getenv, "SLURM_JOB_ID").result() == job_id)
`;
    const script = "python main.py; squeue -h -n dask-worker -t PD,R";

    expect(await run("dask", script, { "main.py": main })).toEqual(["6", "True"]);
  });
});

test.skipIf(isMissing("snakemake-slurm"))("Snakemake's Slurm executor runs a rule", async () => {
  const Snakefile = `rule count:
    output: "count.txt"
    threads: 2
    resources: mem_mb=1000, runtime=10
    shell: "echo $SLURM_STEP_ID $SLURM_CPUS_PER_TASK >{output}"
`;
  const polling = "--slurm-init-seconds-before-status-checks 1 --seconds-between-status-checks 1";
  const script = `snakemake --executor slurm --jobs 1 ${polling} >&2; cat count.txt`;

  expect(await run("snakemake", script, { Snakefile })).toEqual(["0 2"]);
});

test.skipIf(isMissing("parsl"))("Parsl starts a block with srun, and cancels it", async () => {
  // dill cannot pickle code under Python 3.15, so the worker imports Parsl's wrapper by its name.
  const apps = `import os
import parsl
def square(x):
    return x * x, os.environ["SLURM_STEP_ID"]
square_app = parsl.python_app(square)
square = square_app.func
`;
  const main = `import parsl
from apps import square_app
from parsl.executors import HighThroughputExecutor
from parsl.launchers import SrunLauncher
from parsl.providers import SlurmProvider
provider = SlurmProvider(launcher=SrunLauncher(), cmd_timeout=120)
executor = HighThroughputExecutor(address="127.0.0.1", max_workers_per_node=1, provider=provider)
with parsl.load(parsl.Config(executors=[executor])):
    print(*square_app(7).result())
`;
  const script = `PYTHONPATH=$PWD python main.py
    squeue -h -t PD,R -o %j | grep parsl || echo cancelled`;

  const lines = await run("parsl", script, { "main.py": main, "apps.py": apps });

  expect(lines).toEqual(["49 0", "cancelled"]);
});

test.skipIf(isMissing("batchtools"))("batchtools maps a function and kills a job", async () => {
  const main = `library(batchtools)
options(batchtools.verbose = FALSE, batchtools.progress = FALSE)
reg <- makeRegistry("registry")
reg$cluster.functions <- makeClusterFunctionsSlurm("slurm-simple", scheduler.latency = 0)
batchMap(function(x) { if (x == 4) Sys.sleep(600); x^2 }, x = 1:4)
# The partition makes sbatch warn.
resources <- list(walltime = 900, memory = 512, ncpus = 1, partition = "short")
submitJobs(4, resources)
submitJobs(data.frame(job.id = 1:3, chunk = 1), c(resources, chunks.as.arrayjobs = TRUE))
stopifnot(waitForJobs(1:3, sleep = 0.5))
cat(unlist(reduceResultsList(1:3)), "/", findOnSystem()$job.id, "/", killJobs(4)$killed, "\\n")
`;

  const lines = await run("batchtools", "Rscript main.R", { "main.R": main });

  expect(lines.at(-1)).toBe("1 4 9 / 4 / TRUE");
});

test("ids keep growing after a leader change, and nothing is listed without a leader", async () => {
  const submit = "sbatch --parsable --wrap true";
  const [before] = await run("before", submit);
  await cluster.kill(await cluster.leader());
  const after = await run("after", `for i in 1 2 3; do ${submit} & done; wait`);
  await cluster.kill(await cluster.leader());

  const lines = await run(
    "no-leader",
    "timeout 5 squeue & timeout 5 sacct || echo $?; wait $! || echo $?",
  );

  expect(new Set(after.map(Number).filter((id) => id > Number(before))).size).toBe(3);
  expect(lines).toEqual(["124", "124"]);
});
