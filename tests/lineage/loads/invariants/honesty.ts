import type { LogLine } from "../programs.ts";
import { isDaily } from "../sources.ts";
import type { Invariant, World } from "../world.ts";
import { Violation } from "./violation.ts";

/** A dependent starts by itself only after its date's file, or after an earlier one that had no report. */
export function honesty(world: World): Invariant {
  return {
    observe({ lines }) {
      for (const line of lines) if (line.task.schedule === "report") checkReport(world, line);
    },
  };
}

function checkReport(world: World, line: LogLine): void {
  const { task } = line;
  const { source } = world.programs;
  const date = source.dateOf(task);
  // A daily report follows Friday's load on a weekend.
  if (!isDaily(source.kind) || world.definition.times.isWeekdays) return;
  if (source.published.has(date)) return;
  if (world.cluster.runAt("report", task.at)?.cause === "backfill") return;
  if (followsNewFile(world, line)) return;
  throw new Violation("honesty", "a dependent started without its file", date);
}

function followsNewFile({ log }: World, report: LogLine): boolean {
  const earlier = log.slice(0, log.indexOf(report));
  const last = earlier.findLast(
    ({ kind, task }) => kind === "publish" || task.schedule === "report",
  );
  return last?.kind === "publish";
}
