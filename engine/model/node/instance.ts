import type { ErrorCode } from "../error-code.ts";
import type { NodeLabels } from "../jobs/constraints.ts";

/** Names a worker's data directory during one boot of its machine (ADR-0143). */
export const INSTANCE_LABEL = "nl.machine-id/instance";

/** The leader's answers to a registration or a task host, which get these codes for no other reason. */
export const INSTANCE_MUST_WAIT: ErrorCode = "wrong_state";
export const INSTANCE_IS_COPY: ErrorCode = "job_conflict";

type Labelled = { readonly labels: NodeLabels };

/** Absent for a server, and in a record stored by an old release. */
export const instanceOf = ({ labels }: Labelled): string | undefined => labels[INSTANCE_LABEL];
