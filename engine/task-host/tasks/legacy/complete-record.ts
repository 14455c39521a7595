import { unreachable } from "../../../lib/assert.ts";
import { SPEC_DEFAULTS } from "../../../model/job-fields/spec-defaults.ts";
import { NOT_MEASURED } from "../../../model/usage/measured-use.ts";
import { beganNow } from "../began.ts";
import type { JournalRecord } from "../journal.ts";

/** Fills in the fields that an older host did not write. */
export function completeRecord(record: JournalRecord): JournalRecord {
  switch (record.kind) {
    case "intent": {
      const { request } = record;
      const spec = { ...SPEC_DEFAULTS, ...request.spec };
      return { ...record, request: { ...request, principal: request.principal ?? "", spec } };
    }
    case "started":
      // A task without a boot time is timed from now instead of being ended.
      return { ...beganNow(record.at), ...record };
    case "exit":
      return { ...record, status: { ...NOT_MEASURED, ...record.status } };
    case "removed":
      return record;
    default:
      return unreachable(record);
  }
}
