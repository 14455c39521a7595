import { fstatSync } from "node:fs";
import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { slurmJobId } from "../../engine/model/ids.ts";
import { DEPENDENCIES_MAX, type Dependency, type JobSpec } from "../../engine/model/job-spec.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { jobExitCode } from "../jobs/job-exit-code.ts";
import { withOutputFiles } from "../jobs/submit/batch/batch-job.ts";
import { rejectNamesake } from "../jobs/submit/reject-namesake.ts";
import { nodeSizes } from "./fit-tasks.ts";
import { setupCommand } from "./job-environment.ts";
import { listSlurmJobs, parseSelector, unixUser } from "./list-slurm-jobs.ts";
import { readSbatchJob } from "./read-sbatch-job.ts";
import type { SlurmRun } from "./run-slurm-command.ts";

/** An id is rejected only if its reservation has been forgotten, or the ids have wrapped around. */
const TRIES_MAX = 10;

export const sbatch: SlurmRun = async (words, { args, world }) => {
  // batchtools takes the fourth word of both streams as the id, so warnings go to the job's log.
  const isMerged = sharesOnePipe(world);
  const quiet = isMerged ? { ...world, err: () => {} } : world;
  return withClient({ args, world: quiet }, async (client) => {
    const { spec, reserved, warnings, switches } = await readSbatchJob(words, world, {
      resolveId: (text) => resolveDependency(client, text, world),
      nodeSizes: (job) => nodeSizes(client, job),
      mailDomains: () =>
        client.getMailDomains().then((read) => (read.ok ? read.value.domains : [])),
    });
    const warn = (texts: readonly string[]): void => {
      if (!switches.has("quiet")) quiet.err(texts.map((text) => `${warningLine(text)}\n`).join(""));
    };
    warn(warnings);
    const logged = isMerged ? warnings.map(warningLine) : [];
    const after = [...spec.after, ...(await singletonDependencies(client, spec, world))];
    const setup = setupCommand(world.env, { reserved, warnings: logged });
    const id = await submit(client, withOutputFiles({ ...spec, after }, setup));
    if (switches.has("parsable")) world.out(`${id}\n`);
    else if (!switches.has("quiet")) world.out(`Submitted batch job ${id}\n`);
    warn(await unmetWarnings(client, id, spec));
    return switches.has("wait") ? awaitExitCode(client, id, world) : 0;
  });
};

const warningLine = (text: string): string => cleanLine(`sbatch: warning: ${text}`);

/** The job has been submitted, so a failure of this call must not fail the command. */
async function unmetWarnings(
  client: Client,
  id: number,
  { array }: JobSpec,
): Promise<readonly string[]> {
  const tasks = array === null ? [] : [Number(array.items[0] ?? 0)];
  const request = { selectors: [{ id, tasks }], finishedSince: 0, cursor: undefined };
  const listed = await client.listSlurmJobs(request);
  const unmet = listed.ok ? listed.value.jobs[0]?.unmet : undefined;
  return unmet
    ? [`no node can run this job, so it waits: ${unmet}; to cancel it: scancel ${id}`]
    : [];
}

/** For an array, the highest code of its elements. */
async function awaitExitCode(client: Client, id: number, world: World): Promise<number> {
  const waited = await client.waitJob(slurmJobId(id), world.interrupted);
  if (world.interrupted.aborted) throw new Interrupted(`job ${id} was not cancelled`);
  const job = orFail(waited);
  if (job.reason !== "elements") return jobExitCode(job);
  const rows = await listSlurmJobs(client, { selectors: [{ id, tasks: [] }] }, world.env);
  return rows.reduce((highest, { exitCode }) => Math.max(highest, exitCode), jobExitCode(job));
}

function sharesOnePipe({ errIsTerminal }: World): boolean {
  const [out, err] = [fstatSync(1), fstatSync(2)];
  return !errIsTerminal && !out.isFile() && out.ino === err.ino && out.dev === err.dev;
}

async function resolveDependency(client: Client, text: string, world: World): Promise<string> {
  const selector = parseSelector(text);
  const [row, other] = await listSlurmJobs(client, { selectors: [selector] }, world.env);
  if (row?.arrayId === selector.id && selector.tasks.length === 0) return slurmJobId(selector.id);
  if (row !== undefined && row.jobId !== "" && other === undefined) return row.jobId;
  throw row === undefined
    ? nlFailure("not_found", `--dependency: there is no job ${text}`, "list jobs: sacct")
    : nlFailure(
        "wrong_state",
        `--dependency: ${text} is not a single element that has been queued`,
        `depend on the whole array, ${row.arrayId}`,
      );
}

/** A singleton's concurrency key excludes only other singletons, not all jobs of its name. */
async function singletonDependencies(
  client: Client,
  { after, concurrency, name }: JobSpec,
  { env }: World,
): Promise<readonly Dependency[]> {
  if (concurrency === null) return [];
  const filter = { users: [unixUser(env)], names: [name], finishedSince: Number.MAX_SAFE_INTEGER };
  const rows = await listSlurmJobs(client, filter, env);
  const earlier = new Set<string>(rows.map(({ id, arrayId }) => slurmJobId(arrayId || id)));
  for (const { job } of after) earlier.delete(job);
  if (after.length + earlier.size <= DEPENDENCIES_MAX) {
    return [...earlier].map((job) => ({ job, when: "any" }));
  }
  const message = `--dependency=singleton would wait for more than ${DEPENDENCIES_MAX} jobs`;
  throw nlFailure(
    "too_large",
    message,
    "submit them as an array, or retry when some have finished",
  );
}

/** The job id is the idempotency key, so the client's retries make one job. */
async function submit(client: Client, spec: JobSpec): Promise<number> {
  const count = 1 + (spec.array?.count ?? 0);
  for (let tries = 1; ; tries++) {
    const reserved = await client.reserveSlurmIds(count);
    if (!reserved.ok && reserved.error.code === "indefinite") {
      throw nlFailure(
        "no_leader",
        "the cluster gave no job id, so nothing was submitted",
        "nl status",
      );
    }
    const { firstId } = orFail(reserved);
    await rejectNamesake(client, [spec.here]);
    const result = await client.submitJob({ jobId: slurmJobId(firstId), spec });
    if (result.ok) return firstId;
    const { error } = result;
    if (error.code === "job_conflict" && tries < TRIES_MAX) continue;
    const hint = `before you submit it again, check with sacct -j ${firstId}`;
    throw new NlFailure(error.code === "indefinite" ? { ...error, hint } : error);
  }
}
