import type { Subject } from "../../../../engine/model/notifications/notification-subject.ts";
import { DAY, HOUR } from "../../weeks/definition.ts";
import { type LogLine, rowsOf } from "../programs.ts";
import { hasCursor } from "../sources.ts";
import { type Invariant, rowsText, type World } from "../world.ts";
import { Violation } from "./violation.ts";

/** A day, and the longest interval: a day on which the clocks go back. */
const WAIT_MILLIS_MAX = 2 * DAY + HOUR;

const isAboutLoad = (message: Subject): boolean =>
  message.kind === "alert"
    ? message.alert.schedule === "load" && message.alert.state === "firing"
    : message.job?.scheduled?.schedule === "load";

/** A row that was read, and is undelivered a day and an interval later, had an alert or a failure message. */
export function noSilentRows(world: World): Invariant {
  if (!hasCursor(world.setup.source)) return {};
  let reads: LogLine[] = [];
  return {
    onIntervention() {
      reads = [];
    },
    observe({ lines, runs, messages, load, delivered }) {
      reads.push(...lines.filter(({ kind, isScratch }) => kind === "read" && !isScratch));
      if (load.alerts.length > 0 || load.paused || messages.some(isAboutLoad)) reads = [];
      // If no poll has found work, nl cannot know that an earlier step has read rows.
      if (!world.setup.graph.polls && runs.some(({ empty }) => empty)) reads = [];
      const old = reads.filter(({ time }) => world.now - time > WAIT_MILLIS_MAX);
      const waiting = new Set(old.flatMap(rowsOf)).difference(delivered);
      if (waiting.size > 0)
        throw new Violation("no silent wait", "a row waits without a message", rowsText(waiting));
    },
  };
}
