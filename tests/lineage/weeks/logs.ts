import { jobsOfSchedule } from "../../../cmd/output/schedule-logs.ts";
import { listJobs } from "../../../engine/api/jobs/list-jobs.ts";
import { ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { ALICE } from "../api-cluster.ts";
import { latestJobs } from "./ledger.ts";
import type { World } from "./world.ts";

/** `nl logs NAME --all --attempt all` selects the ledger's stored jobs, oldest first, under their dates. */
export async function compareLogs(world: World): Promise<void> {
  for (const ledger of world.live) {
    const found = await jobsOfSchedule(clientOf(world), { schedule: ledger.name }, 0);
    const seen = [...world.jobs.values()]
      .filter((job) => job.run.ledger === ledger && world.isStored(job))
      .sort((a, b) => a.run.at - b.run.at);
    world.expect(
      "the jobs in the logs",
      found.map(({ id }) => id),
      seen.map(({ id }) => id),
    );
    for (const [at, job] of seen.entries()) {
      const { id, run } = job;
      const latest = ledger.runs.get(run.at);
      if (!run.jobs.every(world.isStored)) continue;
      const name = found[at]?.name ?? "";
      world.expect(
        "the label in the logs",
        [id, name.split(" ")[0], name.endsWith("(replaced)")],
        [id, run.date, latest !== run || !latestJobs(run).includes(job)],
      );
    }
  }
}

function clientOf(world: World): Parameters<typeof jobsOfSchedule>[0] {
  const unused = () => Promise.reject(new Error("the list has all that is needed"));
  return {
    listJobs: (request) => listJobs(world.nl.context, ALICE, ListJobsRequest.fromPartial(request)),
    getJob: unused,
  };
}
