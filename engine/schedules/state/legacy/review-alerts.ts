import { PIPELINES_LEVEL } from "../../../model/feature-level.ts";
import { type LogCommand, summarize } from "../../../state/log-command.ts";

type PassedDeadline = {
  readonly name: string;
  readonly at: number;
  readonly from: number;
  readonly dueAt: number;
  readonly workFrom: number;
  readonly dueDateFrom?: number | undefined;
};

type ReviewAlerts = {
  readonly kind: "review-alerts";
  readonly names: readonly string[];
  readonly deadlines?: readonly PassedDeadline[];
};

/** Leaders proposed it below level 12. It can follow the rise in a log, and then has no effect. */
export const REVIEW_ALERTS: LogCommand<ReviewAlerts, "reviewAlerts"> = {
  kind: "review-alerts",
  level: PIPELINES_LEVEL,
  encode: ({ names, deadlines = [] }) => ({ names: [...names], deadlines: [...deadlines] }),
  decode: ({ names, deadlines }) => ({
    kind: "review-alerts",
    names,
    ...(deadlines.length > 0 && { deadlines }),
  }),
  describe: ({ names }) => `review the alerts of schedules ${summarize(names, String)}`,
  apply: (applying) => applying.done(true),
};
