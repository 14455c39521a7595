import type { Job } from "../../../engine/client/client.ts";
import { reportCode } from "../../cli/report-error.ts";
import type { World } from "../../cli/world.ts";
import { failureCode, jobExitCode } from "../job-exit-code.ts";
import { type ElementReader, NotePrinter } from "./note-printer.ts";

type Reporting = {
  readonly client: ElementReader;
  readonly world: World;
  /** The job's output was followed, which has shown each restart. */
  readonly wasFollowed?: boolean;
};

/** Prints the notes of a finished job and of its elements, and returns its exit code. */
export async function reportEnd(job: Job, reporting: Reporting): Promise<number> {
  await printNotes(job, reporting);
  const code = failureCode(job);
  if (code !== null) reportCode(code, reporting.world);
  return jobExitCode(job);
}

export async function printNotes(job: Job, reporting: Reporting): Promise<void> {
  const { client, world, wasFollowed } = reporting;
  using notes = new NotePrinter(world);
  notes.add(job, { except: wasFollowed ? "restart" : undefined });
  await notes.addElements(client, job);
}
