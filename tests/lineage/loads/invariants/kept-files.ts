import { getJob } from "../../../../engine/api/jobs/get-job.ts";
import { ALICE } from "../../api-cluster.ts";
import { isCompleted, type LogLine } from "../programs.ts";
import { type Invariant, isSuccess, type SeenRun, timeText, type World } from "../world.ts";
import { Violation } from "./violation.ts";

/** One start of a run or of a rerun that left files. */
type Work = { readonly at: number; isSuccess: boolean; readonly lines: LogLine[] };

/**
 * The newest files of each step and time stay readable throughout `keep`, unless an operator has
 * removed them. With a number, only successes displace a success.
 */
export function keptFiles(world: World): Invariant {
  const { keep } = world.definition;
  if (keep === null) return {};
  // The runs from before an upgrade count toward the number too.
  const earlier = world.log.flatMap(({ task }) => (task.schedule === "load" ? task.at : []));
  const works = Array.from(new Set(earlier), (at): Work => ({ at, isSuccess: true, lines: [] }));
  const mayBeDisplaced = (work: Work, index: number): boolean => {
    const rivals = works.filter((other, i) => other.at > work.at || i > index);
    const counted = rivals.filter((other) => other.isSuccess || !work.isSuccess);
    return keep !== "1y" && counted.length >= keep;
  };
  const forget = (at?: number): void => {
    for (const work of works) if (at === undefined || work.at === at) work.lines.length = 0;
  };
  /** An empty rerun can repair a run whose other steps have done their work. */
  const noteRepair = (run: SeenRun): void => {
    const repaired = works.findLast(({ at }) => at === run.instant);
    if (repaired !== undefined && isSuccess(run)) repaired.isSuccess = true;
  };
  const add = (run: SeenRun): void => {
    // Having nothing to do replaces nothing, and displaces nothing.
    if (run.state === "completed" && !run.lines.some(isCompleted)) {
      noteRepair(run);
      return;
    }
    const files = run.lines.filter((line) => isCompleted(line) && line.batches.length > 0);
    if (keep !== "1y" || files.length > 0) forget(run.instant);
    const isOpen = run.state === "running";
    works.push({
      at: run.instant,
      isSuccess: isOpen || isSuccess(run),
      lines: isOpen ? [] : files,
    });
  };
  const check = async (): Promise<void> => {
    for (const [index, work] of works.entries())
      if (!mayBeDisplaced(work, index)) for (const line of work.lines) await read(world, line);
  };
  return {
    onIntervention(event) {
      if (event.kind === "remove-job" || event.kind === "cancel") forget(event.at);
      if (event.kind === "remove-schedule" || event.kind === "restore") forget();
    },
    async observe({ runs }) {
      for (const run of runs) add(run);
      if (keep !== "1y" && runs.length > 0) await check();
    },
    finish: check,
  };
}

async function read({ cluster }: World, { task }: LogLine): Promise<void> {
  const found = await getJob(cluster.context, ALICE, { jobId: task.jobId, stale: false });
  if (!found.ok)
    throw new Violation("files", "kept files were deleted", `${task.name} of ${timeText(task.at)}`);
}
