import { firingMark } from "../../../engine/ui/view/schedule-text.ts";
import type { ScheduleFiring } from "../../../proto/gen/nl/v1/schedules.ts";

/** Whether an entry of a schedule's history is amber or red. */
export const hasColour = (run: ScheduleFiring): boolean =>
  ["warn", "error"].includes(firingMark(run).tone);
