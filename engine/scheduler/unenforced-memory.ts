import type { JobSpec } from "../model/job-spec.ts";
import { driverKind, driversOfNode, likelyDriver } from "../model/node/driver-capabilities.ts";
import { limitsOf, specifiesLimit } from "../model/node/limit-enforcement.ts";
import type { ClusterView, NodeRecord } from "../state/cluster-state.ts";
import { placementOf } from "../state/jobs/placement.ts";
import { decodeSpec } from "../state/jobs/spec-codec.ts";
import { summarize } from "../state/log-command.ts";
import { readDemand } from "../state/store/demand.ts";
import { idleNodes } from "./unmet-demands.ts";

/** A large batch is not worth decoding twice, so only this many of its specs are. */
const SAMPLES_MAX = 16;

/** Equal submissions share their admitted bytes, so a series of them is decoded once. */
let last: { readonly bytes: Uint8Array; readonly spec: JobSpec | null } | undefined;

/** A warning if a node that suits one of these jobs cannot enforce the memory that it specifies. */
export function unenforcedMemory(
  view: ClusterView,
  jobs: readonly { readonly spec: Uint8Array }[],
  principal: string,
): string | undefined {
  for (const bytes of samplesOf(jobs)) {
    const spec = limitedSpec(bytes);
    if (spec === null) continue;
    const isUnable = (node: NodeRecord): boolean => lacksLimit(node, spec);
    if (!view.nodes.values().some(isUnable)) continue;
    const nodes = idleNodes(view, isUnable).suitableFor(readDemand(bytes, principal));
    if (nodes.length === 0) continue;
    const names = summarize(nodes, ({ id }) => id);
    return `memory is reserved, but ${names} cannot enforce it as a limit; see nl doctor`;
  }
  return undefined;
}

/** Null if the spec has no memory limit. */
function limitedSpec(bytes: Uint8Array): JobSpec | null {
  if (last?.bytes !== bytes) {
    const spec = decodeSpec(new Uint8Array(bytes));
    last = { bytes, spec: spec.ok && specifiesLimit(spec.value, "memory") ? spec.value : null };
  }
  return last.spec;
}

/** All specs of a small batch, and otherwise the first of each size. */
function samplesOf(jobs: readonly { readonly spec: Uint8Array }[]): Iterable<Uint8Array> {
  if (jobs.length <= SAMPLES_MAX) return jobs.map(({ spec }) => spec);
  const bySize = new Map<number, Uint8Array>();
  for (const { spec } of jobs) {
    if (bySize.size < SAMPLES_MAX) bySize.getOrInsert(placementOf(spec).memoryBytes, spec);
  }
  return bySize.values();
}

function lacksLimit(node: NodeRecord, spec: JobSpec): boolean {
  const lacks = (driver: string): boolean =>
    limitsOf(node.labels, driver)?.includes("memory") === false;
  if (spec.here !== "") return lacks("plain");
  const unable = node.drivers.filter(lacks);
  if (unable.length === 0) return false;
  const kind = likelyDriver(spec, driversOfNode(node))?.kind;
  return unable.some((name) => driverKind(name) === kind);
}
