import { readFileSync, renameSync } from "node:fs";
import { z } from "zod";
import type { Client, ClusterStatus } from "../../engine/client/client.ts";
import { readJson } from "../../engine/documents/json-document.ts";
import type { Result } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { decodeText } from "../../engine/lib/text/decode-text.ts";
import type { ErrorCode, NlError } from "../../engine/model/error-code.ts";
import { isDivergedWarning } from "../../engine/model/node/node-warnings.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { reportLosses } from "./report-losses.ts";

export const snapshotResume = command({
  name: "resume",
  summary: "Release the jobs and resume the schedules that a restore has suspended",
  operation: "Jobs.ReleaseJob",
  examples: ["nl snapshot resume /srv/nl/resume.json --data /srv/nl"],
  positionals: { name: "FILE", min: 1, max: 1 },
  run: (args, world) => {
    const path = firstArgument(args);
    const work = readResumeFile(path);
    return withClient({ args, world }, async (client) => {
      const status = orFail(await client.getStatus());
      requireRestored(status, work);
      for (const warning of status.warnings.filter(isDivergedWarning)) {
        world.err(`! ${cleanLine(warning)}\n`);
      }
      const { jobs, schedules } = await resume(client, work, world);
      world.err(`released ${counted(jobs, "job")}, resumed ${counted(schedules, "schedule")}\n`);
      // A second run would undo the pauses and holds that users make from now on.
      renameSync(path, `${path}.done`);
      await reportLosses(client, world);
    });
  },
});

const RESUME_FILE = z.object({
  clusterId: z.string(),
  /** The restored cluster's first log index: the old cluster may have the same id. */
  index: z.number(),
  schedules: z.array(z.string()).readonly(),
  pauseEnds: z.record(z.string(), z.number()).readonly().exactOptional(),
  orderedJobs: z.array(z.string()).readonly(),
  jobs: z.array(z.string()).readonly(),
});

export type ResumeFile = z.infer<typeof RESUME_FILE>;

const JOBS_PER_BATCH = 1_000;
/** Cancelled, removed or released since the restore. */
const NOTHING_TO_DO: readonly ErrorCode[] = ["not_found", "expired", "wrong_state"];

function readResumeFile(path: string): ResumeFile {
  const json = readJson(decodeText(readFileSync(path)));
  const parsed = RESUME_FILE.safeParse(json?.ok ? json.value.value : null);
  if (parsed.success) return parsed.data;
  throw new UsageError(
    `${path} is not a list of suspended work`,
    "use the resume.json that nl snapshot restore wrote into its --dir",
  );
}

function requireRestored(status: ClusterStatus, { clusterId, index }: ResumeFile): void {
  if (status.clusterId === clusterId && status.commitIndex >= index) return;
  const hint = "select the restored cluster with --data DIR or --addr HOST:PORT";
  throw nlFailure("wrong_state", "this is not the cluster that was restored", hint);
}

async function resume(client: Client, work: ResumeFile, world: World) {
  const count = (answers: readonly Result<unknown, NlError>[]): number => {
    if (world.interrupted.aborted)
      throw new Interrupted("run the command again to resume the rest");
    const done = answers.filter(
      (answer) => answer.ok || !NOTHING_TO_DO.includes(answer.error.code),
    );
    return done.map(orFail).length;
  };
  let [jobs, schedules] = [0, 0];
  for (const id of work.orderedJobs) jobs += count([await client.releaseJob(id)]);
  for (let at = 0; at < work.jobs.length; at += JOBS_PER_BATCH) {
    const batch = work.jobs.slice(at, at + JOBS_PER_BATCH);
    jobs += count(await Promise.all(batch.map((id) => client.releaseJob(id))));
  }
  for (const name of work.schedules) schedules += count([await client.pauseSchedule(name, false)]);
  for (const [name, until] of Object.entries(work.pauseEnds ?? {})) {
    if (until > world.now()) count([await client.pauseSchedule(name, true, { until })]);
    else schedules += count([await client.pauseSchedule(name, false, { noCatchUp: true })]);
  }
  return { jobs, schedules };
}
