import { plainPath } from "../files/plain-path.ts";
import type { JobSpec, Volume } from "../job-spec.ts";
import { gpuLabels } from "../node/gpus.ts";
import { remedyText } from "../node/node-change.ts";
import type { Permissions } from "../node/permissions.ts";
import { type PlainAccess, plainLabels } from "../node/plain-access.ts";

/**
 * What a job needs from its node besides capacity. Each need is a node label, which the leader
 * uses for placement and the node checks again.
 */
export type Need = {
  readonly label: string;
  /** Replaces the test for `label`, which then only identifies the need. */
  readonly isMet?: (labels: NodeLabels) => boolean;
  /** Whether write access is needed, so that a read-only directory does not qualify. */
  readonly writes: boolean;
  /** Whether the machine's owner may use it without a permission. */
  readonly isFreeToOwner: boolean;
  /** The field of the spec. */
  readonly field: string;
  /** Completes the sentence "no node offers …". */
  readonly what: string;
  readonly setting: AgentSetting;
  /** A clause that precedes the setting, if that is not always the right remedy. */
  readonly condition?: string;
  /** For a directory: the host name of the machine that has it; empty if the job names none. */
  readonly machine?: string;
};

/** The flag of `nl agent` that makes a node offer something, and its value. */
export type AgentSetting = readonly [flag: string, value: string];

export type NodeLabels = Readonly<Record<string, string>>;

export const HOST_LABEL = "nl.host";
const OWNER = "nl.owner";
const ROOT_USER = "nl.user/root";
const HOST_NETWORK = "nl.network/host";
const GPUS = "nl.gpus";
const DIRECTORY = "nl.folder/";
const PER_USER = "per-user";
const deviceLabel = (path: string): string => `nl.device/${path}`;
const directoryLabel = (path: string): string => `${DIRECTORY}${plainPath(path)}`;
const volumeLabel = (name: string): string => `nl.volume/${name}`;

export function labelsOfNode(
  permissions: Permissions,
  plainFor: PlainAccess = "nobody",
): NodeLabels {
  const {
    rootUser,
    hostNetwork,
    gpus,
    devices,
    folders: directories,
    volumes,
    owner,
  } = permissions;
  return {
    ...(owner === null ? {} : { [OWNER]: owner.principal }),
    ...plainLabels(plainFor),
    ...(rootUser ? { [ROOT_USER]: "" } : {}),
    ...(hostNetwork ? { [HOST_NETWORK]: "" } : {}),
    ...(gpus ? { [GPUS]: "", ...gpuLabels(permissions.offeredGpus) } : {}),
    ...Object.fromEntries(devices.map((path) => [deviceLabel(path), ""])),
    ...Object.fromEntries(
      directories.map(({ path, readOnly }) => [directoryLabel(path), readOnly ? "ro" : "rw"]),
    ),
    ...Object.fromEntries(
      Object.keys(volumes).map((name) => [
        volumeLabel(name),
        permissions.perUserVolumes.includes(name) ? PER_USER : "",
      ]),
    ),
  };
}

/** Whether the node gives each user their own directory in a volume; undefined if it has none. */
export function isPerUser(labels: NodeLabels, volume: string): boolean | undefined {
  const label = labels[volumeLabel(volume)];
  return label === undefined ? undefined : label === PER_USER;
}

/** The innermost offered directory that contains a needed one, which cannot be mounted by itself. */
export function offeredParent(
  { label = "", writes }: Partial<Need>,
  labels: NodeLabels,
): string | undefined {
  return Object.keys(labels)
    .filter((one) => one.startsWith(DIRECTORY) && label.startsWith(one.replace(/\/?$/, "/")))
    .filter((one) => !writes || labels[one] !== "ro")
    .toSorted((one, other) => other.length - one.length)[0]
    ?.slice(DIRECTORY.length);
}

/** The first need of this job that a node with these labels does not meet, or null. */
export const firstLack = (
  needs: readonly Need[],
  labels: NodeLabels,
  principal: string,
): Need | null => needs.find((need) => isLacking(need, labels, principal)) ?? null;

export const lacks = (
  needs: readonly Need[],
  labels: NodeLabels,
  principal: string,
): readonly Need[] => needs.filter((need) => isLacking(need, labels, principal));

function isLacking(need: Need, labels: NodeLabels, principal: string): boolean {
  if (need.isMet !== undefined) return !need.isMet(labels);
  if (need.isFreeToOwner && isOwnedBy(labels, principal)) return false;
  const has = labels[need.label];
  return has === undefined || (need.writes && has === "ro");
}

/** How to make a node offer it. */
export function remedyFor({ condition, setting: [name, value] }: Need): string {
  const preface = condition === undefined ? "" : `${condition}, `;
  return remedyText({ nodeId: "", settings: [{ name, value }], preface });
}

/** Two required values of one label, which no node can have together; otherwise null. */
export function conflictingLabels(required: readonly string[]): readonly string[] | null {
  const valued = new Set(required.filter((label) => label.includes("=")));
  const byName = Map.groupBy(valued, (label) => label.replace(/=.*/, ""));
  return [...byName.values()].find(({ length }) => length > 1)?.slice(0, 2) ?? null;
}

export const hasOwner = (labels: NodeLabels): boolean => OWNER in labels;

/** Whether the machine belongs to this user. */
export const isOwnedBy = (labels: NodeLabels, principal: string): boolean =>
  labels[OWNER] === principal;

export function needsOf(spec: JobSpec): readonly Need[] {
  const needs = spec.volumes.map(needOfVolume);
  if (spec.network === "host") needs.push(HOST_NETWORK_NEED);
  if (requestsRoot(spec.user)) needs.push(ROOT_NEED);
  if (spec.gpus !== "") needs.push(GPUS_NEED);
  for (const path of spec.devices) {
    const what = `the device ${path}`;
    const setting = ["allow", `device=${path}`] as const;
    needs.push({ ...NEED, label: deviceLabel(path), field: "devices", what, setting });
  }
  return needs;
}

/** Whether the user or group is root, by number or by name. */
const requestsRoot = (user: string): boolean =>
  user.split(":").some((part) => /^0+$/.test(part) || part === "root");

const NEED = { writes: false, isFreeToOwner: false };

const HOST_NETWORK_NEED: Need = {
  ...NEED,
  isFreeToOwner: true,
  label: HOST_NETWORK,
  field: "network",
  what: "the host network",
  setting: ["allow", "host-network"],
};

const ROOT_NEED: Need = {
  ...NEED,
  label: ROOT_USER,
  field: "user",
  what: "the root user",
  setting: ["allow", "root-user"],
};

export const GPUS_NEED: Need = {
  ...NEED,
  label: GPUS,
  field: "gpus",
  what: "GPUs",
  setting: ["allow", "gpus"],
};

export const isDirectory = ({ source }: Volume): boolean => source.startsWith("/");

function needOfVolume(volume: Volume): Need {
  const { source, readOnly } = volume;
  const field = "volumes";
  if (!isDirectory(volume)) {
    const setting = ["volume", `${source}=/PATH`] as const;
    return { ...NEED, label: volumeLabel(source), field, what: `the volume ${source}`, setting };
  }
  const what = `the directory ${source}${readOnly ? "" : " for writing"} to this user`;
  const setting = ["folder", `${plainPath(source)}${readOnly ? ":ro" : ""}`] as const;
  const label = directoryLabel(source);
  return { label, writes: !readOnly, isFreeToOwner: true, field, what, setting };
}
