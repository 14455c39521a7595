import type { Index } from "../../model/ids.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { flag, group, list, number, optional, word } from "../store/record-fields.ts";
import type { Elements } from "./job-fields.ts";

/**
 * Why a job is a rerun: at a user's `request`; `forced`, although a dependency whose success it
 * needs has not completed; or because the leader computes `lost-files` again.
 */
export type RerunCause = (typeof RERUN_CAUSES)[number];
export const RERUN_CAUSES = ["request", "forced", "lost-files"] as const;

/** What a tombstone keeps of a run, so that its deletion changes no outcome. */
export type RunRecord = RecordOf<typeof FIELDS>;

const FIELDS = {
  flow: word(),
  isScheduled: flag(),
  cause: word<RerunCause | "">(),
  followedIndex: optional<Index>(),
  endedIndex: number<Index>(),
  /** 0 for a single job. */
  count: number(),
  only: list(number()),
  elements: group<Elements>({
    created: number(),
    completed: number(),
    failed: number(),
    cancelled: number(),
  }),
};

export const RUN_RECORD = group<RunRecord>(FIELDS);
