import { PIPELINES_LEVEL } from "../../../model/feature-level.ts";
import type { Index } from "../../../model/ids.ts";
import { number, text, word } from "../../../state/store/record-fields.ts";
import { recordKind } from "../../../state/store/record-kind.ts";
import type { Firing } from "../schedule.ts";
import { FIRING_FIELD } from "./firing-field.ts";

/** A skipped, missed or rejected run that is no longer among the recent firings of its schedule. */
type UnstartedRun = {
  readonly id: string;
  readonly schedule: string;
  readonly createdIndex: Index;
  readonly firing: Firing;
};

export const UNSTARTED_RUN = recordKind<UnstartedRun>({
  name: "unstarted-run",
  number: 46,
  level: PIPELINES_LEVEL,
  deletion: { newestKept: "unstartedRuns" },
  isRestored: true,
  fields: { id: text(), schedule: word(), createdIndex: number(), firing: FIRING_FIELD },
});
