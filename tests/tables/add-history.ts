import { value } from "../../engine/api/testing/live-cluster.ts";
import { RESULT, type StillCluster, type User } from "./still-cluster.ts";

export type History = Awaited<ReturnType<typeof addHistory>>;

/** The dates for which each schedule has a run. */
export const DATES = ["2026-03-01", "2026-03-02"] as const;

const NOWHERE = { require: { site: "none" } };

/**
 * Jobs in every state, an array, a flow and a schedule of one user, all submitted after the clock has advanced.
 * `name` is in each name, label and command line. The step `first` completes, and `second` fails.
 */
export async function addHistory(cluster: StillCluster, user: User, name: string, team?: string) {
  const since = cluster.advance();
  const job = (...command: string[]) => ({
    command: [...command, name],
    labels: { of: name },
    result: RESULT,
    artifacts: [RESULT],
  });
  const submit = async (kind: string, fields: object): Promise<string> =>
    (await user.json("POST /v1/jobs", { name: `${name}-${kind}`, ...fields })).id;
  const [completes, fails, runs] = [job("echo"), job("exit", "3"), job("hold")];
  const jobs = {
    completed: await submit("completed", completes),
    failed: await submit("failed", fails),
    array: await submit("array", { ...fails, array: { count: 2 } }),
    running: await submit("running", runs),
    pending: await submit("pending", { ...runs, ...NOWHERE }),
    held: await submit("held", { ...runs, ...NOWHERE }),
    unapproved: await submit("unapproved", { ...runs, approve: "go?" }),
  };
  await user.json(`POST /v1/jobs/${jobs.held}/hold`);
  const steps = { first: completes, second: { ...fails, after: "first" } };
  const { id: flow } = await user.json("POST /v1/flows", { name: `${name}-flow`, jobs: steps });
  const schedule = `${name}-daily`;
  const parameters = [{ name: "size", default: "1" }];
  const definition = { cron: "0 0 1,2 3 *", timezone: "UTC", team, parameters, jobs: steps };
  await user.json(`POST /v1/schedules/${schedule}`, definition);
  await user.json(`POST /v1/schedules/${schedule}/backfill`, {
    from: DATES[0],
    to: DATES[1],
    maxParallel: 2,
  });
  await cluster.until(async () => {
    const listed = await user.client.listJobs({ labels: [`of=${name}`], states: ["failed"] });
    return value(listed).jobs.length === 3 + DATES.length;
  });
  return { ...jobs, since, flow, schedule };
}

/** The leader notices the end of a backfill only at its next poll. */
export const untilBackfilled = (cluster: StillCluster, user: User, { schedule }: History) =>
  cluster.until(async () => {
    const { backfill } = await user.json<{ backfill: { state: string } }>(
      `GET /v1/schedules/${schedule}`,
    );
    return backfill.state !== "running";
  });
