import { plainPath } from "../files/plain-path.ts";
import { SPEC_DEFAULTS } from "../job-fields/spec-defaults.ts";
import type { JobSpec } from "../job-spec.ts";
import type { Permissions } from "../node/permissions.ts";
import { isProxyVariable } from "../node/proxy-variables.ts";
import { GPUS_NEED, HOST_LABEL, type Need, type NodeLabels } from "./constraints.ts";
import { listedMachines } from "./machine-list.ts";
import { isRestricted } from "./restricted.ts";

/** The rules for jobs with `here`, which run without a sandbox as their owner's Unix account. */

export const DEFAULT_UMASK = "022";

/** The only way for a personal worker to stop requiring the admin role. */
export const REJOIN_WORKER = "run nl worker down --remove, and then nl worker up";

export const MACHINE_LABEL = "nl.machine";
const SHARED = "nl.shared/";
const ADMIN_ONLY = "admin";
const IF_SHARED = "if the directory is on shared storage";
const NAME_MACHINE = "set the job's field machine to a host name from nl node ls";
const accountLabel = (principal: string): string => `nl.account/${principal}`;

export function hereLabels({ accounts, machine, shared }: Permissions): NodeLabels {
  return Object.fromEntries([
    ...(accounts.length === 0 ? [] : [[MACHINE_LABEL, machine]]),
    ...accounts.map((one) => [accountLabel(one.principal), one.needsAdmin ? ADMIN_ONLY : ""]),
    ...shared.map((path) => [`${SHARED}${plainPath(path)}`, ""]),
  ]);
}

/** A personal worker can claim any label, but offers only its owner's account. */
export const offersAccount = (
  { labels, owner }: { readonly labels: NodeLabels; readonly owner?: string | undefined },
  principal: string,
): boolean => accountLabel(principal) in labels && (owner || principal) === principal;

/** Whether the user's account on this node is root or nl's own, and so can read nl's keys. */
export const accountNeedsAdmin = (labels: NodeLabels, principal: string): boolean =>
  labels[accountLabel(principal)] === ADMIN_ONLY;

/** What the job of `principal` needs from a node. The scheduler and the task host both check it. */
export function hereNeeds(spec: JobSpec, principal: string): readonly Need[] {
  const { here, machine } = spec;
  const machines = listedMachines(machine);
  const user = principal.replace(/^user\//, "");
  const common = { field: "here", writes: false, isFreeToOwner: false };
  const account: Need = {
    ...common,
    label: accountLabel(principal),
    what: `a Unix account for ${user}`,
    setting: ["account", `${user}=ACCOUNT`],
  };
  const unprivileged: Need = {
    ...account,
    isMet: (labels) => !accountNeedsAdmin(labels, principal),
    what: `${user} an account other than root or nl's own`,
    condition: "submit it with the admin role, or for another account",
  };
  const directory: Need = {
    ...common,
    label: `${MACHINE_LABEL}=${machine}:${here}`,
    isMet: (labels) => machines.includes(machineName(labels)) || isShared(here, labels),
    what:
      machine === ""
        ? `the directory ${here}`
        : `the directory ${here} of ${machines.join(" or ")}`,
    setting: ["shared", here],
    condition: machine === "" ? `${NAME_MACHINE}, or ${IF_SHARED}` : IF_SHARED,
    machine,
  };
  const needs = isRestricted(spec) ? [account, unprivileged, directory] : [account, directory];
  return spec.gpus === "" ? needs : [...needs, GPUS_NEED];
}

export const machineName = (labels: NodeLabels): string =>
  labels[MACHINE_LABEL] ?? labels[HOST_LABEL] ?? "";

export function isShared(directory: string, labels: NodeLabels): boolean {
  const label = `${SHARED}${plainPath(directory)}/`;
  return Object.keys(labels).some(
    (one) => one.startsWith(SHARED) && label.startsWith(one.endsWith("/") ? one : `${one}/`),
  );
}

const LIMITS = ["cpuMillis", "memoryBytes", "pids", "timeoutMillis"] as const;
export type Limit = (typeof LIMITS)[number];

type Limits = Readonly<Record<Limit, number>>;

const DEFAULT_LIMITS: Limits = {
  ...SPEC_DEFAULTS.resources,
  timeoutMillis: SPEC_DEFAULTS.timeoutMillis,
};

/** Records the limits that the user specified, because a value alone can look like the default. */
export function withGivenLimits(spec: JobSpec, isGiven: (limit: Limit) => boolean): JobSpec {
  if (spec.here === "") return spec;
  const givenLimits = LIMITS.filter((limit) => spec.givenLimits.includes(limit) || isGiven(limit));
  return { ...spec, givenLimits };
}

/** The value to enforce: infinite for a limit that a job with `here` did not specify. */
export function enforcedLimit(
  { here, givenLimits }: Pick<JobSpec, "here" | "givenLimits">,
  limit: Limit,
  value: number,
): number {
  const isEnforced = here === "" || value !== DEFAULT_LIMITS[limit] || givenLimits.includes(limit);
  return isEnforced ? value : Number.POSITIVE_INFINITY;
}

/** What files, schedules and a team's jobs inherit. Others may hold credentials, and `env` is not encrypted. */
export const INHERITED_VARIABLE =
  /^(?:PATH|HOME|LANG|LANGUAGE|LC_[A-Z]+|TZ|VIRTUAL_ENV|CONDA_(?:PREFIX|DEFAULT_ENV)|PYENV_(?:ROOT|VERSION))$/;

/**
 * On a step, it lists the variables that nl took from the caller's shell, and `umask`. A label,
 * because every released version stores those unchanged.
 */
export const FROM_CALLER_LABEL = "nl.from-caller";

/** Whether a variable, or `umask`, differs only because two definitions came from different shells. */
export function differsByCaller(before: JobSpec, after: JobSpec, name: string): boolean {
  const listed = ({ labels }: JobSpec) => labels[FROM_CALLER_LABEL]?.split(",");
  const isUnwritten = (spec: JobSpec): boolean =>
    listed(spec)?.includes(name) || (name === "umask" ? spec.umask === "" : !(name in spec.env));
  // Version 1.0.0 did not list them.
  const isUnlisted =
    before.here !== "" && listed(before) === undefined && listed(after) !== undefined;
  // It passed no proxy either, so an unlisted one was written.
  if (isProxyVariable(name)) return isUnwritten(before) && isUnwritten(after);
  const isInherited = name === "umask" || INHERITED_VARIABLE.test(name);
  return isInherited && isUnwritten(after) && (isUnwritten(before) || isUnlisted);
}
