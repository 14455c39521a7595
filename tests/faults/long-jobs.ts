import type { Submission } from "./history.ts";
import { type Context, finishJob, single } from "./scenarios.ts";
import type { Fields, TaskOrders } from "./task-spec.ts";

export type LongJobs = {
  readonly node: string;
  readonly beats: number;
  /** The node will be lost. It gets one job for each way to make others wait. */
  readonly isDoomed: boolean;
};

type Job = { readonly submission: Submission; readonly id: string };

/** With the lease of 15 s, a task on a lost node then runs as long as nl ever allows. */
const LONGEST_GRACE = "10s";

/**
 * Starts long jobs on a node, and short ones that must wait for them. Resolves when the long ones
 * are running, with a function that waits for all results.
 */
export async function startLongJobs(
  { client, request: name, taskSpec }: Context,
  { node, beats, isDoomed }: LongJobs,
): Promise<() => Promise<boolean>> {
  const jobs: Job[] = [];
  const submit = async (submission: Submission, spec: Fields): Promise<string> => {
    const id = await client.submitJob(submission, spec);
    if (id === null) throw new Error(`${submission.request} was rejected without any fault`);
    jobs.push({ submission, id });
    return id;
  };
  const start = async (orders: TaskOrders, fields: Fields, units?: string[]): Promise<string> => {
    const { request, repeats } = orders;
    const common = { prefer: { node }, ...(isDoomed && { kill_grace: LONGEST_GRACE }) };
    const submission = { ...single(request, repeats === "once"), ...(units && { units }) };
    const id = await submit(submission, taskSpec({ ...orders, beats }, { ...common, ...fields }));
    await client.pollJob(id, ({ state }) => state === "running");
    return id;
  };
  const exclusive = async (group: string, fields: Fields, isSandboxed = false): Promise<void> => {
    await start({ request: group, group, isSandboxed }, fields);
    const request = `${group}-next`;
    await submit(single(request), taskSpec({ request, group }, fields));
  };
  const dependency = async (after: string): Promise<void> => {
    const job = await start({ request: after, repeats: "once" }, {});
    const request = `${after}-next`;
    await submit(single(request), taskSpec({ request, after }, { after: [{ job, when: "any" }] }));
  };
  const array = (request: string): Promise<string> =>
    start({ request, group: request }, { array: { count: 2, max_parallel: 1 } }, [
      `${request}/0`,
      `${request}/1`,
    ]);

  await Promise.all([
    exclusive(`${name}-key`, { concurrency: node }, true),
    ...(isDoomed ? [dependency(`${name}-once`), array(`${name}-array`)] : []),
    ...(isDoomed ? [exclusive(`${name}-quota`, { labels: { project: "serial" } })] : []),
  ]);
  return async () => {
    const finish = async ({ submission: { request, units }, id }: Job): Promise<boolean> =>
      units.length > 1
        ? (await client.waitJob(request, id))?.state === "completed"
        : finishJob(client, request, id);
    return (await Promise.all(jobs.map(finish))).some(Boolean);
  };
}
