import { isCompleted, type LogLine, rowsOf } from "../programs.ts";
import { hasCursor } from "../sources.ts";
import { type Invariant, rowsText, type World } from "../world.ts";
import { Violation } from "./violation.ts";

/**
 * After the calm runs, each sink has every numbered row, without a repair. Reading an inbox removes
 * its rows, so there a script too loses those of a run whose steps fail or skip the others.
 */
export function noLoss(world: World): Invariant {
  const { source, sinks } = world.programs;
  const isUndisturbed = ({ task }: LogLine): boolean => {
    const own = world.log.filter((one) => one.task.at === task.at && one.task.schedule === "load");
    const readers = own.filter((one) => one.task.name === task.name);
    return own.every(isCompleted) && readers.length === 1 && !world.emptyArrays.has(task.at);
  };
  return {
    finish() {
      const reads = world.log.filter(({ kind }) => kind === "read");
      const owed = hasCursor(source.kind)
        ? source.rows.filter(({ id }) => Number(id) <= (reads.at(-1)?.task.at ?? 0))
        : reads.filter(isUndisturbed).flatMap(rowsOf);
      const lost = new Set(owed).difference(sinks.delivered());
      if (lost.size > 0) throw new Violation("no loss", "rows never arrived", rowsText(lost));
    },
  };
}
