import { type NlError, nlError } from "../../engine/model/error-code.ts";
import { EXIT_FAILED, EXIT_PARTLY_FAILED, reportError } from "../cli/report-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { outputFormat } from "../print/print.ts";
import type { RerunArgs } from "./rerun.ts";
import type { Selected } from "./select/selection.ts";

/** Leaves out and reports the elements whose reruns would exceed the limit of their array. */
export async function withinParallelLimits(
  { args, world }: CommandContext<RerunArgs>,
  onlyFailed: boolean,
  rerun: (narrow: (selected: readonly Selected[]) => readonly Selected[]) => Promise<number>,
): Promise<number> {
  let failure = 0;
  const code = await rerun((selected) => {
    const errors = exceededLimits(selected, args, onlyFailed);
    for (const error of errors.values()) reportError(error, world, outputFormat(args));
    const kept = selected.filter(({ job }) => !errors.has(job?.array ?? ""));
    if (errors.size > 0) failure = kept.length > 0 ? EXIT_PARTLY_FAILED : EXIT_FAILED;
    return kept;
  });
  return code || failure;
}

/** By array. The rerun of an element is a job of its own, so no limit spans several. */
function exceededLimits(
  selected: readonly Selected[],
  args: RerunArgs,
  onlyFailed: boolean,
): ReadonlyMap<string, NlError> {
  const errors = new Map<string, NlError>();
  // Programs rely on the other ways to rerun elements: by id, or with --array alone.
  if (!(args.array !== undefined ? onlyFailed : args.node !== undefined)) return errors;
  const given = args["max-parallel"];
  const elements = selected.flatMap(({ job }) => (job?.array ? job : []));
  for (const [array, jobs] of Map.groupBy(elements, (job) => job.array)) {
    const limit = given ?? jobs[0]?.spec?.array?.maxParallel ?? 0;
    if (limit === 0 || jobs.length <= limit) continue;
    const message = `separate reruns of ${jobs.length} elements of ${array} would exceed --max-parallel ${limit}`;
    const hint = `rerun the array instead: nl rerun --failed ${array}`;
    errors.set(array, nlError("refused", message, hint));
  }
  return errors;
}
