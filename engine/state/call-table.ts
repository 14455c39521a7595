import { SCHEDULE_CALLS, SCHEDULE_QUERIES } from "../schedules/state-plugin.ts";
import { isGated } from "./approvals/is-gated.ts";
import { cancelArray } from "./arrays/arrays.ts";
import { freeParallel } from "./arrays/max-parallel.ts";
import { stopArray } from "./arrays/stop-array.ts";
import { finallyStatus } from "./flows/finally-status.ts";
import { reconsider } from "./flows/follow-jobs.ts";
import { evictTombstones } from "./lineage/evict-tombstones.ts";
import { deleteEmptyFlows, flowsKeptBy } from "./lineage/flow-lifetime.ts";
import { neededBy } from "./lineage/retention.ts";
import { lineageToRecord, withFollowed } from "./lineage/run-record.ts";
import { replacedFailures } from "./lineage/standing-failures.ts";
import { rejectUnlinked } from "./lineage/unlinked-rerun.ts";
import type { UpwardCalls } from "./upward-calls.ts";

/** Every state is created with this record. */
export const UPWARD_CALLS: UpwardCalls = {
  rejectUnlinked,
  reconsider,
  freeParallel,
  withFollowed,
  finallyStatus,
  cancelArray,
  stopArray,
  replacedFailures,
  neededBy,
  isGated,
  lineageToRecord,
  flowsKeptBy,
  deleteEmptyFlows,
  evictTombstones,
  ...SCHEDULE_CALLS,
  ...SCHEDULE_QUERIES,
};
