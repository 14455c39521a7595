import { type Need, needsOf } from "../../model/constraints.ts";
import type { DriverChoice, JobSpec, Placement } from "../../model/job-spec.ts";
import { PLAIN_FOR_EVERYONE } from "../../model/node/plain-access.ts";
import { isRestrictedSpec } from "../access/restricted-spec.ts";
import { placementOf } from "../jobs/placement.ts";
import { decodeSpec } from "../jobs/spec-codec.ts";
import { RecentMap } from "./recent-map.ts";

/** What a job asks of its node, for as long as an attempt of it lives there. */
export type Demand = {
  /** The same for jobs that ask the same. */
  readonly key: string;
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  readonly asks: NodeRequirements;
};

/** What the node must have besides room. */
export type NodeRequirements = {
  /** Any of these drivers will do; empty = any driver at all. */
  readonly drivers: readonly string[];
  readonly needs: readonly Need[];
  /** Whose job it is, where one user may have what another one may not; else empty. */
  readonly principal: string;
  /** Submitted without the admin role: it cannot use a plain driver that a node reserves. */
  readonly isRestricted: boolean;
  /** Labels of nodes, of which it must have all. */
  readonly requires: readonly string[];
  /** Of the nodes with room, those that have most of these come first. */
  readonly prefers: readonly string[];
  /** Empty = as the cluster is set. */
  readonly placement: Placement | "";
};

const SANDBOXES = ["process", "bubblewrap", "unshare"];

const NOTHING: NodeRequirements = {
  drivers: [],
  needs: [],
  principal: "",
  isRestricted: false,
  requires: [],
  prefers: [],
  placement: "",
};

const ASKS_FOR_DRIVER: Readonly<Record<DriverChoice, NodeRequirements>> = {
  auto: NOTHING,
  docker: { ...NOTHING, drivers: ["docker"] },
  process: { ...NOTHING, drivers: SANDBOXES },
  plain: { ...NOTHING, drivers: ["plain"] },
};

/** A job that asks for plain by name goes where it may have it, or else is rejected by its node at once. */
const ASKS_IF_RESTRICTED: Readonly<Record<DriverChoice, NodeRequirements>> = {
  ...ASKS_FOR_DRIVER,
  auto: { ...NOTHING, isRestricted: true },
  plain: { ...ASKS_FOR_DRIVER.plain, prefers: [PLAIN_FOR_EVERYONE] },
};

/** A memo of a pure function. Equal demands are mostly one record, and nothing depends on it. */
const recent = new RecentMap<string, Demand>(4_096);
const recentAsks = new RecentMap<string, NodeRequirements>(1_024);

/** Most specs are read without decoding them: this happens to every job that is submitted. */
export function readDemand(spec: Uint8Array, principal: string): Demand {
  const { cpuMillis, memoryBytes, driver, isPlain } = placementOf(spec);
  const room = `${cpuMillis} ${memoryBytes}`;
  if (isPlain) {
    const isRestricted = isRestrictedSpec(spec);
    const asks = (isRestricted ? ASKS_IF_RESTRICTED : ASKS_FOR_DRIVER)[driver];
    const key = `${driver}${isRestricted ? " restricted" : ""} ${room}`;
    return remembered(key, cpuMillis, memoryBytes, asks);
  }
  const { asks, key } = readAsks(spec, driver, principal);
  return remembered(`${key} ${room}`, cpuMillis, memoryBytes, asks);
}

function remembered(
  key: string,
  cpuMillis: number,
  memoryBytes: number,
  asks: NodeRequirements,
): Demand {
  const known = recent.get(key);
  if (known !== undefined) return known;
  const demand = { key, cpuMillis, memoryBytes, asks };
  recent.set(key, demand);
  return demand;
}

function readAsks(
  bytes: Uint8Array,
  driver: DriverChoice,
  submitter: string,
): { readonly asks: NodeRequirements; readonly key: string } {
  // A copy, because reading hangs an ArrayBuffer on the bytes, which outlives the decoded spec.
  const decoded = decodeSpec(new Uint8Array(bytes));
  if (!decoded.ok) return { asks: ASKS_FOR_DRIVER[driver], key: driver };
  const { require: requires, prefer, placement } = decoded.value;
  const isRestricted = isRestrictedSpec(bytes);
  const base = (isRestricted ? ASKS_IF_RESTRICTED : ASKS_FOR_DRIVER)[driver];
  const wanted = needsOf(decoded.value);
  const onlyRoot = asksOnlyForRoot(decoded.value, wanted);
  const needs = onlyRoot ? [] : wanted;
  const prefers = [
    ...base.prefers,
    ...prefer,
    ...(onlyRoot ? wanted.map(({ label }) => label) : []),
  ];
  const mayBeOwner = !isRestricted && needs.some(({ isFreeToOwner }) => isFreeToOwner);
  const principal = mayBeOwner ? submitter : "";
  const labels = needs.map(({ label, writes }) => [label, writes]);
  const key = JSON.stringify([
    driver,
    isRestricted,
    principal,
    labels,
    requires,
    prefers,
    placement,
  ]);
  const known = recentAsks.get(key);
  if (known !== undefined) return { asks: known, key };
  const asks = { ...base, needs, principal, requires, prefers, placement };
  recentAsks.set(key, asks);
  return { asks, key };
}

/**
 * Such a job prefers a node that allows root, and any other node rejects it. It must not wait like
 * a job with other requirements, because released scripts rely on `nl run --user 0` failing at once.
 */
const asksOnlyForRoot = (spec: JobSpec, needs: readonly Need[]): boolean =>
  needs.every(({ field }) => field === "user") && spec.require.length === 0 && spec.workdir === "";
