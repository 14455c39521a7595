import { expect } from "bun:test";
import { readAllOutput } from "../harness/read-all-output.ts";
import { until } from "../harness/until.ts";
import { ID, type Runner } from "./runner.ts";

export async function runJobs(r: Runner): Promise<void> {
  await r.throughTaskHost("n1");
  await r.nl("map -k -- echo item {} ::: a b", /^item a\nitem b\n/);

  const run = "echo printed; echo kept >a.txt; echo 42 >n.json";
  const spec = {
    name: "report",
    run,
    env: { COLOR: "green" },
    artifacts: ["a.txt"],
    result: "n.json",
  };
  await Bun.write(r.lab.path("report.json"), JSON.stringify(spec));
  await r.nl("validate report.json", /report\.json.*job/);
  const id = await r.nl("submit -q -f report.json", ID);
  await r.change(`wait ${id}`, () => r.job(id), '"state":"completed"');
  await r.nl(`status ${id}`, /^success\n/);
  await r.nl(`inspect ${id}`, '"name": "report"');
  await r.nl(`logs ${id}`, /^printed\n/);
  await r.nl(`result ${id}`, /^42\n/);
  await r.change(`cp ${id}:a.txt copy`, () => Bun.file(r.lab.path("copy")).text(), "kept");
  await r.nl(`debug ${id} -- printenv COLOR`, /^green\n/);
  await r.nl("history report", /1 completed/);
  await r.nl("timeline --name report", "report");
  await r.nl("usage", /\d{4}-\d\d-\d\d/);
  const again = await r.nl(`rerun -q ${id}`, ID);
  await r.untilState(again, "completed");
  await r.change(`rm ${again}`, async () => (await r.client.getJob(again)).ok, "false");
  expect(await r.nl("ps --all --name report -q", id)).toBe(id);
}

export async function controlJobs(r: Runner): Promise<void> {
  const script = "trap 'exit 7' USR1; echo inside >mark; echo ready; sleep 600 & wait";
  const id = await r.nl(["submit", "-q", "--name", "live", "--", "sh", "-c", script], ID);
  await r.untilState(id, "running");
  await until("the job is ready", async () => (await readAllOutput(r.client, id)).stdout !== "");
  await r.nl(`exec ${id} -- cat mark`, /^inside\n/);
  await r.inTerminal("top", id.slice(0, 8));
  await r.change(`signal -s USR1 ${id}`, async () => (await r.job(id))?.exitCode, /^7$/);

  const waiting = await r.nl("submit -q --name waiting --require rack=none -- true", ID);
  await r.nl(`explain ${waiting}`, "rack=none");
  await r.nl(`hold ${waiting}`, "held");
  await r.nl("queue", /waiting.*held/);
  await r.change(`release ${waiting}`, async () => (await r.job(waiting))?.waitingFor, "rack=none");
  await r.change(`cancel ${waiting}`, () => r.job(waiting), '"state":"cancelled"');
}

export async function useDeadLetters(r: Runner): Promise<void> {
  const id = await r.nl("submit -q --name broken -- false", ID);
  await r.untilState(id, "failed");
  await r.nl("dlq ls", "broken");
  await r.nl(`dlq get ${id}`, '"state": "failed"');
  const retried = await r.nl(`dlq retry -q ${id}`, ID);
  await r.untilState(retried, "failed");
  await r.nl(`dlq drop ${retried}`, "dropped");
  expect(await r.nl("dlq ls --name broken -o json", "[]")).toBe("[]");
}

export async function useNomadLiteCommands(r: Runner): Promise<void> {
  const id = await r.nl("job submit -q --name lite --require rack=none -- true", ID);
  await r.nl("job list", "lite");
  await r.change(`job cancel ${id}`, () => r.job(id), '"state":"cancelled"');
  await r.nl(`job status ${id}`, '"state": "cancelled"');
}

export async function useSlurmCommands(r: Runner): Promise<void> {
  await r.nl("slurm link slurm", "sbatch");
  await r.nl("--Node", /n1.*n2.*n3/s, { slurm: "sinfo" });
  await r.inBatchJob("srun", "printenv SLURM_PROCID", /^0\n$/);
  await r.inBatchJob("scontrol", "show hostnames", /^\S+\n$/);
  const stdin = "#!/bin/sh\nsleep 600\n";
  const id = await r.nl("--parsable --job-name batch", /^\d+\n/, { slurm: "sbatch", stdin });
  await r.nl(`--jobs ${id}`, " batch ", { slurm: "squeue" });
  await r.nl(id, /^$/, { slurm: "scancel" });
  await r.untilState(`sb${id.padStart(10, "0")}`, "cancelled");
  await r.nl(`--jobs ${id}`, /batch.*CANCELLED/, { slurm: "sacct" });
}
