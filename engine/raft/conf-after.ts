import { applyConfChange } from "./conf.ts";
import { decodeConfChange } from "./conf-codec.ts";
import type { ConfState, Entry } from "./types.ts";

/**
 * The configuration once `entry` is committed. To create a snapshot, the driver folds this over the
 * applied entries, because the core may be ahead. An invalid change is a no-op on every node.
 */
export function confAfter(conf: ConfState, entry: Entry): ConfState {
  const change = entry.kind === "conf" ? decodeConfChange(entry.data) : null;
  return change === null ? conf : (applyConfChange(conf, change) ?? conf);
}
