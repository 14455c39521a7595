import type { JobId } from "../../../model/ids.ts";
import { choice, group, list, number, text } from "../../../state/store/record-fields.ts";
import type { Firing, FiringOutcome } from "../schedule.ts";

const outcome = choice<FiringOutcome>({
  started: 0,
  waiting: 1,
  skipped: 2,
  missed: 3,
  refused: 4,
});

export const FIRING_FIELD = group<Firing>({
  instant: number(),
  outcome,
  jobIds: list(text<JobId>()),
  detail: text(),
});
