import { crc32c } from "../../lib/bytes/crc32c.ts";
import { isMapping } from "../../lib/collections/is-mapping.ts";
import type { NodeLabels } from "../jobs/constraints.ts";
import { isLoopback } from "./is-loopback.ts";
import type { SettingDifference } from "./losses.ts";
import type { NodeConfig } from "./node-config.ts";
import { isCopied, type Service, SHARED_SETTINGS } from "./shared-settings.ts";

/**
 * Compares the shared settings of servers, which each of them publishes as labels (ADR-0124).
 *
 * Invariants: a label reveals no value except `keep-jobs`. A server that is down counts with what it
 * last published. One that has published nothing is unknown: it differs from no other server, and
 * it may keep jobs for ever.
 *
 * Example: n1 has `keep-jobs: 365d`, and the server a has the default. Both keep jobs for 365 days
 * when they lead, even while n1 is down. Until a has published its settings, n1 deletes no job by age.
 */

type Server = {
  readonly id: string;
  readonly roles: readonly string[];
  readonly labels: NodeLabels;
  readonly adoptedKeepMillis?: number | undefined;
};

const NAMES = Object.keys(SHARED_SETTINGS);
const DIGEST = "nl.settings/";
const KEEP_JOBS = "nl.settings/keep-jobs-millis";
const LOOPBACK = "nl.settings/loopback";
const OF_UP = "nl.settings/up";
const HOLD_LEVEL = "nl.settings/hold-level";
const OWN_FLAG = "nl.settings/flag/";

/** `passwordDigest` is of the mail password, with a key that only servers have. */
export function settingsLabels(
  config: NodeConfig,
  passwordDigest: string | null = null,
): NodeLabels {
  const { hosts, mail, managedBy } = config.notifications;
  const digests = Object.entries(SHARED_SETTINGS).flatMap(([name, { read, isRecent }]) => {
    const text = canonicalText(read(config, passwordDigest));
    if (text === "") return isRecent ? [[`${DIGEST}${name}`, ""]] : [];
    return [[`${DIGEST}${name}`, digest(text)]];
  });
  const flags = (config.flagNames ?? []).filter(isCopied).map((name) => [`${OWN_FLAG}${name}`, ""]);
  return {
    ...Object.fromEntries([...digests, ...flags]),
    [KEEP_JOBS]: `${config.keepJobsMillis}`,
    ...([...hosts, mail?.host ?? ""].some(isLoopback) && { [LOOPBACK]: "" }),
    ...(config.holdLevel !== null && { [HOLD_LEVEL]: `${config.holdLevel}` }),
    ...(managedBy === "up" && { [OF_UP]: "" }),
  };
}

export const hasPublished = ({ labels }: Server): boolean => KEEP_JOBS in labels;

/** Its mail server, or one of its webhook hosts, is a different one on each machine. */
export const notifiesLoopback = ({ labels }: Server): boolean => LOOPBACK in labels;

export const isManagedByUp = ({ labels }: Server): boolean => OF_UP in labels;

export const holdsLevel = ({ labels }: Server, level: number): boolean =>
  Number(labels[HOLD_LEVEL]) <= level;

/** Whether a flag of the server overrides a copy of this setting. */
export const hasOwnFlag = ({ labels }: Server, name: string): boolean =>
  `${OWN_FLAG}${name}` in labels;

/** The longest `keep-jobs` of the servers among these nodes. Infinite if one is unknown. */
export function longestKeepMillis(nodes: Iterable<Server>): number {
  let longest = 0;
  for (const { roles, labels, adoptedKeepMillis = 0 } of nodes) {
    if (!roles.includes("server")) continue;
    const millis = publishedKeepMillis(labels) ?? Number.POSITIVE_INFINITY;
    longest = Math.max(longest, millis, adoptedKeepMillis);
  }
  return longest;
}

/** Apply calls this function, so a change needs a feature level. */
export function publishedKeepMillis(labels: NodeLabels): number | null {
  const millis = Number(labels[KEEP_JOBS]);
  return Number.isSafeInteger(millis) ? millis : null;
}

/** How many settings an added server would get from this one. */
export const inheritableCount = (server: Server): number =>
  NAMES.filter((name) => isCopied(name) && digestOf(server, name)).length;

export const settingDifferences = (servers: readonly Server[]): SettingDifference[] =>
  NAMES.flatMap((setting) => {
    const known = servers.filter((one) => digestOf(one, setting) !== null);
    const groups = [...Map.groupBy(known, (one) => digestOf(one, setting)).values()];
    if (groups.length < 2) return [];
    return { setting, groups: groups.map((group) => ({ nodes: group.map(({ id }) => id) })) };
  });

/** The settings in which two servers are known to differ. */
export const differingSettings = (one: Server, other: Server): readonly string[] =>
  settingDifferences([one, other]).map(({ setting }) => setting);

/** Whether `server` has a setting of the service that `successor` is known to lack. */
export const hasMoreThan = (server: Server, successor: Server, service: Service): boolean =>
  differingSettings(server, successor).some(
    (name) => SHARED_SETTINGS[name]?.service === service && digestOf(server, name) !== "",
  );

/** Empty if the server has no value, and null if that is unknown. */
export function digestOf(server: Server, name: string): string | null {
  const isKnown = hasPublished(server) && !SHARED_SETTINGS[name]?.isRecent;
  return server.labels[`${DIGEST}${name}`] ?? (isKnown ? "" : null);
}

/** Empty for a setting without a value. The order of a list has no meaning in these settings. */
function canonicalText(value: unknown): string {
  if (value === null || value === undefined) return "";
  if (Array.isArray(value)) return [...new Set(value.map(canonicalText))].sort().join();
  if (!isMapping(value)) return JSON.stringify(value);
  const fields = Object.entries(value).map(([key, one]) => `${key}(${canonicalText(one)})`);
  return `{${fields.sort().join()}}`;
}

/** Every user can read labels, and a command may contain a token. 16 bits cannot confirm a guess. */
const digest = (text: string): string =>
  (crc32c(0, new TextEncoder().encode(text)) & 0xffff).toString(16);
