// The entry point of engine/state/frozen/machine-1.6.0.js. Its imports are files of that release,
// so the present compiler cannot check it. `FrozenMachine` declares its exports. Never edit it.
import { adoptFormerAdmins } from "./engine/state/access/end-admin-rights.ts";
import { Applying } from "./engine/state/applying.ts";
import { followJobs } from "./engine/state/flows/follow-jobs.ts";
import { adoptAlerts } from "./engine/state/legacy/alerts/adopt-alerts.ts";
import { beginImport } from "./engine/state/legacy/import-runs.ts";
import { reserveUncountedGpus } from "./engine/state/legacy/uncounted-gpus.ts";
import { reviewExemption } from "./engine/state/nodes/lease-exemption.ts";
import { countsResources } from "./engine/state/resources/reserve-units.ts";
import { encodeState } from "./engine/state/snapshot/state-walk.ts";
import { StateStore } from "./engine/state/store/state-store.ts";

export { overrideLimits } from "./engine/model/limits.ts";
export { apply } from "./engine/state/apply.ts";
export { restoreState } from "./engine/state/snapshot/restore-state.ts";
export { decodeState } from "./engine/state/snapshot/state-loader.ts";
export { encodeState, StateWalk } from "./engine/state/snapshot/state-walk.ts";

/** Applies `force-feature-level`: the release's `raise-feature-level` without its check of the nodes. */
export function forceFeatureLevel(state, index, { at, principal, body }) {
  state.advanceIndex(index);
  state.advanceTime(at);
  const applying = new Applying({ state, index, at: state.appliedAt, principal });
  const wasCounting = countsResources(state);
  const formerLevel = state.featureLevel;
  applying.raiseFeatureLevel(body.featureLevel);
  beginImport(applying, formerLevel);
  adoptAlerts(applying, formerLevel);
  adoptFormerAdmins(applying, formerLevel, body.trustedSince);
  if (!wasCounting && countsResources(state)) reserveUncountedGpus(applying);
  reviewExemption(applying);
  followJobs(applying);
  return { outcomes: [applying.done()], facts: applying.facts };
}

/** A snapshot with only the records of the named kinds. */
export function encodeKinds(state, names) {
  const { clusterId, clusterName, featureLevel, appliedIndex, appliedAt } = state;
  const part = new StateStore({ clusterId, clusterName, featureLevel, appliedIndex, appliedAt });
  part.setNextPeerId(state.nextPeerId);
  for (const kind of state.kinds.filter(({ name }) => names.includes(name))) {
    for (const record of state.table(kind).values()) part.table(kind).put(record);
  }
  return encodeState(part);
}
