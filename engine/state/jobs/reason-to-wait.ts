import type { UnixMillis } from "../../model/ids.ts";
import type { StoredJob } from "../store/state-store.ts";

/** The pending reason of a job that is neither held nor blocked. */
export const reasonToWait = ({ run }: StoredJob, at: UnixMillis): "queued" | "backoff" =>
  (run?.notBefore ?? 0) <= at ? "queued" : "backoff";
