import { runsOnLowDisk } from "../../model/disk/runs-on-low-disk.ts";
import { levelOfSpec } from "../../model/job-fields/spec-defaults.ts";
import type { DriverChoice, JobSpec, Placement } from "../../model/job-spec.ts";
import { type Need, needsOf } from "../../model/jobs/constraints.ts";
import { hereNeeds } from "../../model/jobs/here.ts";
import { hasSeveralMachines, listedMachines } from "../../model/jobs/machine-list.ts";
import { isLesser } from "../../model/jobs/restricted.ts";
import { PLAIN_FOR_EVERYONE } from "../../model/node/plain-access.ts";
import { isRestrictedSpec } from "../access/restricted-spec.ts";
import { readTenure, type Tenure } from "../jobs/node-tenure.ts";
import { placementOf } from "../jobs/placement.ts";
import { decodeSpec } from "../jobs/spec-codec.ts";
import { type Claim, claimsOf } from "../resources/claims.ts";
import { RecentMap } from "./recent-map.ts";

/** What a job requires of its node while it has a live attempt there. */
export type Demand = {
  /** Equal for equal demands. */
  readonly key: string;
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  readonly requirements: NodeRequirements;
};

/** Requirements other than capacity. */
export type NodeRequirements = {
  /** Any of these drivers will do; empty = any driver at all. */
  readonly drivers: readonly string[];
  readonly needs: readonly Need[];
  /** GPUs and named resources. */
  readonly claims: readonly Claim[];
  /** The job's owner if eligibility depends on the user; otherwise empty. */
  readonly principal: string;
  /** Submitted without the admin role: it cannot use a plain driver that a node reserves. */
  readonly isRestricted: boolean;
  /** Node labels that are all required. */
  readonly requires: readonly string[];
  /** Among nodes with capacity, those with the most of these labels are preferred. */
  readonly prefers: readonly string[];
  /** Empty means the cluster's default. */
  readonly placement: Placement | "";
  /** Set for a job with `here` that lists several machines. */
  readonly machines?: MachineList | undefined;
  /** Only temporary workers can fail to meet it. */
  readonly tenure: Tenure | null;
  /** It can run on a node that is low on disk space. */
  readonly runsOnLowDisk?: boolean;
  /** Set only for a job with `here`: the feature level that a personal worker needs for it. */
  readonly hereLevel?: number | undefined;
  /** An administrator's lesser credential has submitted it, so no personal worker gets it. */
  readonly isLesser?: boolean;
  /** The job holds no slot, and its demand has no CPU or memory. */
  readonly isOversubscribed?: boolean;
};

/** It includes the job's size, because a machine that is too small is skipped. */
export type MachineList = Pick<Demand, "cpuMillis" | "memoryBytes"> & {
  readonly names: readonly string[];
};

type KeyedRequirements = { readonly requirements: NodeRequirements; readonly key: string };

const SANDBOXES = ["process", "bubblewrap", "unshare"];

const NOTHING: NodeRequirements = {
  drivers: [],
  needs: [],
  claims: [],
  principal: "",
  isRestricted: false,
  requires: [],
  prefers: [],
  placement: "",
  tenure: null,
};

const DRIVER_REQUIREMENTS: Readonly<Record<DriverChoice, NodeRequirements>> = {
  auto: NOTHING,
  docker: { ...NOTHING, drivers: ["docker"] },
  process: { ...NOTHING, drivers: SANDBOXES },
  plain: { ...NOTHING, drivers: ["plain"] },
};

/** A job that requests the plain driver goes to a node that allows it, or its node rejects it. */
const RESTRICTED_REQUIREMENTS: Readonly<Record<DriverChoice, NodeRequirements>> = {
  ...DRIVER_REQUIREMENTS,
  auto: { ...NOTHING, isRestricted: true },
  plain: { ...DRIVER_REQUIREMENTS.plain, prefers: [PLAIN_FOR_EVERYONE] },
};

/** A cache, so that equal demands usually share one record. Correctness does not depend on it. */
const recent = new RecentMap<string, Demand>("internedDemands");
const recentRequirements = new RecentMap<string, NodeRequirements>("internedRequirements");

/** Runs for every submitted job, so it avoids decoding the spec where possible. */
export function readDemand(spec: Uint8Array, principal: string): Demand {
  const { cpuMillis, memoryBytes, driver, isPlain } = placementOf(spec);
  const read = isPlain
    ? plainRequirements(spec, driver)
    : readRequirements(spec, driver, principal);
  const { requirements, key } = withTenure(read, readTenure(spec));
  if (requirements.isOversubscribed) return remembered(key, 0, 0, requirements);
  return remembered(`${key} ${cpuMillis} ${memoryBytes}`, cpuMillis, memoryBytes, requirements);
}

type Demanding = {
  readonly spec: { demandOf(principal: string): Demand };
  readonly principal: string;
  readonly failedMachines?: readonly string[] | undefined;
};

/** The demand of the job's spec, in which the machines that have failed to start it come last. */
export function demandOfJob({ spec, principal, failedMachines }: Demanding): Demand {
  const demand = spec.demandOf(principal);
  const { machines } = demand.requirements;
  if (failedMachines === undefined || machines === undefined) return demand;
  const names = [
    ...machines.names.filter((one) => !failedMachines.includes(one)),
    ...failedMachines,
  ];
  const requirements = { ...demand.requirements, machines: { ...machines, names } };
  return remembered(`${demand.key} ${names}`, demand.cpuMillis, demand.memoryBytes, requirements);
}

function plainRequirements(spec: Uint8Array, driver: DriverChoice): KeyedRequirements {
  return isRestrictedSpec(spec)
    ? { requirements: RESTRICTED_REQUIREMENTS[driver], key: `${driver} restricted` }
    : { requirements: DRIVER_REQUIREMENTS[driver], key: driver };
}

function withTenure(read: KeyedRequirements, tenure: Tenure | null): KeyedRequirements {
  if (tenure === null) return read;
  const key = `${read.key} ${tenure.kind} ${"millis" in tenure ? tenure.millis : ""}`;
  const known = recentRequirements.get(key);
  if (known !== undefined) return { requirements: known, key };
  const requirements = { ...read.requirements, tenure };
  recentRequirements.set(key, requirements);
  return { requirements, key };
}

function remembered(
  key: string,
  cpuMillis: number,
  memoryBytes: number,
  requirements: NodeRequirements,
): Demand {
  const known = recent.get(key);
  if (known !== undefined) return known;
  const demand = { key, cpuMillis, memoryBytes, requirements };
  recent.set(key, demand);
  return demand;
}

function readRequirements(
  bytes: Uint8Array,
  driver: DriverChoice,
  submitter: string,
): KeyedRequirements {
  // Copied, because decoding attaches an ArrayBuffer to the bytes that would outlive the result.
  const decoded = decodeSpec(new Uint8Array(bytes));
  if (!decoded.ok) return { requirements: DRIVER_REQUIREMENTS[driver], key: driver };
  const { require: requires, prefer, placement } = decoded.value;
  const isRestricted = isRestrictedSpec(bytes);
  const isHere = decoded.value.here !== "";
  // The account decides whether a job with `here` may run, not the permission for the plain driver.
  const base = (isRestricted && !isHere ? RESTRICTED_REQUIREMENTS : DRIVER_REQUIREMENTS)[driver];
  const wanted = isHere ? hereNeeds(decoded.value, submitter) : needsOf(decoded.value);
  const onlyRoot = requestsOnlyRoot(decoded.value, wanted);
  const needs = onlyRoot ? [] : wanted;
  const prefers = [
    ...base.prefers,
    ...prefer,
    ...(onlyRoot ? wanted.map(({ label }) => label) : []),
  ];
  const mayBeOwner = !isRestricted && needs.some(({ isFreeToOwner }) => isFreeToOwner);
  const principal = mayBeOwner || isHere ? submitter : "";
  const labels = needs.map(({ label, writes }) => [label, writes]);
  const claims = claimsOf(decoded.value);
  const ignoresLowDisk = runsOnLowDisk(decoded.value);
  // The leader applies these fields, so an older personal worker need not know them.
  const ofLeader = { killMode: "control-group", skipUnsuited: false } as const;
  const hereLevel = isHere ? levelOfSpec({ ...decoded.value, ...ofLeader }) : undefined;
  const machines = machineList(decoded.value, bytes);
  const key = JSON.stringify([
    hereLevel,
    decoded.value.oversubscribe,
    machines,
    ignoresLowDisk,
    driver,
    isRestricted,
    isLesser(decoded.value),
    principal,
    labels,
    claims,
    requires,
    prefers,
    placement,
  ]);
  const known = recentRequirements.get(key);
  if (known !== undefined) return { requirements: known, key };
  const requirements = {
    ...base,
    machines,
    needs,
    claims,
    principal,
    requires,
    prefers,
    placement,
    runsOnLowDisk: ignoresLowDisk,
    hereLevel,
    isLesser: isLesser(decoded.value),
    isOversubscribed: decoded.value.oversubscribe,
  };
  recentRequirements.set(key, requirements);
  return { requirements, key };
}

function machineList(
  { machine, oversubscribe }: JobSpec,
  bytes: Uint8Array,
): MachineList | undefined {
  if (!hasSeveralMachines(machine)) return undefined;
  const { cpuMillis, memoryBytes } = oversubscribe
    ? { cpuMillis: 0, memoryBytes: 0 }
    : placementOf(bytes);
  return { names: listedMachines(machine), cpuMillis, memoryBytes };
}

/**
 * Such a job prefers a node that allows root, and any other node rejects it. It must not wait like
 * a job with other requirements, because released scripts rely on `nl run --user 0` failing at once.
 */
const requestsOnlyRoot = (spec: JobSpec, needs: readonly Need[]): boolean =>
  needs.every(({ field }) => field === "user") && spec.require.length === 0 && spec.workdir === "";
