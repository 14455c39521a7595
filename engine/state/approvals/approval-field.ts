import type { Approval } from "../../model/approval.ts";
import { V1_LEVEL } from "../../model/feature-level.ts";
import { choice, type Field, group, number, word } from "../store/record-fields.ts";

const approval = group<Approval>({
  requestedAt: number(),
  decision: choice({ "": 0, approved: 1, rejected: 2 }),
  decidedBy: word(),
  decidedAt: number(),
});

/** An absent value is neither written nor hashed. */
export const APPROVAL_FIELD: Field<Approval | undefined> = {
  write: (writer, value) => value && approval.write(writer, value),
  read: approval.read,
  feed: (hasher, value) => value && approval.feed(hasher, value),
  since: { level: V1_LEVEL, absent: undefined },
};
