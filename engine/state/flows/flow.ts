import type { JobId, UnixMillis } from "../../model/ids.ts";
import { type Field, list, number, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** Jobs that were submitted together, with dependencies among them. */
export type Flow = {
  readonly id: string;
  readonly name: string;
  readonly submittedAt: UnixMillis;
  readonly principal: string;
  /** The schedule that submitted it; empty if a user did. */
  readonly schedule: string;
  readonly jobs: readonly FlowMember[];
};

export type FlowMember = { readonly name: string; readonly jobId: JobId };

const name = text();
const jobId = text<JobId>();

const member: Field<FlowMember> = {
  write(writer, value) {
    name.write(writer, value.name);
    jobId.write(writer, value.jobId);
  },
  read: (reader) => ({ name: name.read(reader), jobId: jobId.read(reader) }),
  feed: (hasher, value) => hasher.texts([value.name, value.jobId]),
  since: null,
};

/** The oldest flows are evicted. Their jobs follow the normal retention rules. */
export const FLOW = recordKind<Flow>({
  name: "flow",
  number: 24,
  level: 3,
  deletion: { newestKept: 2_000 },
  isRestored: true,
  fields: {
    id: text(),
    name: text(),
    submittedAt: number(),
    principal: word(),
    schedule: text(),
    jobs: list(member),
  },
});
