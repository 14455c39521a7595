import type { Client } from "../../engine/client/client.ts";
import { counted, fit } from "../../engine/ui/view/format.ts";
import { jobDisplayName } from "../../engine/ui/view/job-rows.ts";
import { switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { answered, TIMEOUT_ARG, type WaitLimit, waitLimit } from "../cli/input/wait-timeout.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { programName } from "../cli/program-name.ts";
import { EXIT_INTERRUPTED, EXIT_NOT_MET } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { usingClient, withClient } from "../connection/with-client.ts";

const POLL_MILLIS = 500;
const NAMED_JOBS_MAX = 5;
const NAME_CELLS_MAX = 40;

export const clusterPause = command({
  name: "pause",
  summary: "Pause the cluster: running tasks finish, and nothing starts until it is resumed",
  operation: "Cluster.PauseCluster",
  examples: ["nl cluster pause --message 'database migration' --wait"],
  args: {
    message: valueFlag("TEXT", "Reason for the pause, shown to other users"),
    wait: switchFlag("Wait until nothing runs"),
    timeout: TIMEOUT_ARG,
  },
  run(args, world) {
    if (args.timeout !== undefined && !args.wait) {
      throw new UsageError("--timeout limits --wait", "add --wait; a pause does not end by itself");
    }
    const limit = waitLimit(args, world);
    return withClient({ args, world }, async (client) => {
      const answer = client.pauseCluster(args.message ?? "");
      const state = (await answered(answer, { limit, world })).existed
        ? "already paused"
        : "paused";
      world.err(`the cluster is ${state}; undo: ${programName(world.env)} cluster resume\n`);
      return args.wait ? waitUntilIdle(client, limit, world) : 0;
    });
  },
});

export const clusterResume = command({
  name: "resume",
  summary: "Resume a paused cluster",
  operation: "Cluster.ResumeCluster",
  examples: ["nl cluster resume"],
  run: usingClient(async (client, { world }) => {
    const { existed } = orFail(await client.resumeCluster());
    world.err(existed ? "the cluster is not paused\n" : "the cluster starts jobs again\n");
  }),
});

async function waitUntilIdle(client: Client, limit: WaitLimit, world: World): Promise<number> {
  let reported = 0;
  while (!limit.signal.aborted) {
    const count = await limit.within(countTasks(client));
    if (count === 0) {
      world.err("nothing is running\n");
      return 0;
    }
    if (count !== null && count !== reported) {
      const names = (await limit.within(activeJobNames(client))) ?? [];
      const list = [...names, ...(names.length < count ? ["…"] : [])].join(", ");
      world.err(`waiting for ${counted(count, "job")}: ${list}\n`);
    }
    reported = count ?? reported;
    await limit.within(Bun.sleep(POLL_MILLIS));
  }
  world.err("jobs may still be running; the cluster stays paused\n");
  return world.interrupted.aborted ? EXIT_INTERRUPTED : EXIT_NOT_MET;
}

/** Best effort, so that the wait also works before an upgrade, when the cluster lists no jobs. */
async function activeJobNames(client: Client): Promise<readonly string[]> {
  const listed = await client.listJobs({ states: ["assigned", "running"], withElements: true });
  return (listed.ok ? listed.value.jobs : [])
    .filter(({ elements }) => elements === undefined)
    .slice(0, NAMED_JOBS_MAX)
    .map((job) => `${job.id} (${fit(jobDisplayName(job), NAME_CELLS_MAX).trimEnd()})`);
}

async function countTasks(client: Client): Promise<number> {
  const { nodes, index } = orFail(await client.listNodes());
  const { pause, appliedIndex } = orFail(await client.getStatus());
  // A status comes from any server, which may not have applied the pause yet.
  if (pause === undefined && appliedIndex >= index) {
    throw nlFailure("refused", "the cluster was resumed", "run nl cluster pause to pause it again");
  }
  return nodes.reduce((sum, { running, assigned }) => sum + running + assigned, 0);
}
