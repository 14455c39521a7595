import type { Approval } from "../../model/approval.ts";
import { V1_LEVEL } from "../../model/feature-level.ts";
import { choice, group, number, omittable, word } from "../store/record-fields.ts";

const approval = group<Approval>({
  requestedAt: number(),
  decision: choice({ "": 0, approved: 1, rejected: 2 }),
  decidedBy: word(),
  decidedAt: number(),
});

export const APPROVAL_FIELD = omittable(V1_LEVEL, approval);
