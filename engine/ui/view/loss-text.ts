import { formatDuration } from "../../lib/time/format-duration.ts";
import type { Losses, MachineLoss, SettingDifference } from "../../model/node/losses.ts";
import { isCopied } from "../../model/node/shared-settings.ts";
import { counted } from "./format.ts";
import { nodeNames as listed } from "./node-order.ts";

/** The words for `Losses`, shared by the commands, `nl top` and the dashboard. */

export type LossWarning = {
  /** The name of the check in `nl doctor`. */
  readonly check: "schedules" | "machines" | "settings";
  readonly text: string;
  readonly remedy: string;
};

const REASONS_MAX = 5;
const ADD_SERVER = "nl cluster add --server HOST";

/** What the loss of one machine stops, worst first. */
export function lossEffects(machine: MachineLoss): readonly string[] {
  const { schedules, templates, keptFiles, sharesHostWith } = machine;
  if (machine.down) return ["it is down already"];
  const effects = [
    machine.quorumLost && "the cluster stops: no quorum",
    schedules.length > 0 && `${schedulesDo(schedules.length, "wait")} for it: ${listed(schedules)}`,
    templates.length > 0 && `templates lose their only upload: ${listed(templates)}`,
    keptFiles.length > 0 && `kept runs lose their only files: ${listed(keptFiles)}`,
    machine.notifications && "notifications may stop",
    machine.signOn && "single sign-on may stop",
    machine.backups === true && "timed backups may stop",
  ].filter((effect) => effect !== false);
  return [
    ...(effects.length === 0 ? ["nothing stops"] : effects),
    ...(sharesHostWith.length > 0 ? [`it shares its host with ${listed(sharesHostWith)}`] : []),
  ];
}

/** None for one machine or one server, whose user expects no failover. */
export const machinesAtRisk = ({ machines }: Losses): readonly MachineLoss[] =>
  machines.flatMap(({ servers }) => servers).length === 1 ? [] : machines;

/** Continues "survives": `the loss of any one machine; 2 schedules need desk`. May be empty. */
export function survivalText(losses: Losses): string {
  const machines = machinesAtRisk(losses);
  if (machines.length === 0) return "";
  const up = machines.filter(({ down }) => !down);
  const critical = up.filter(({ quorumLost }) => quorumLost);
  const isDegraded = machines.some(({ down, servers }) => down && servers.length > 0);
  if (critical.length === up.length) return `no ${isDegraded ? "further " : ""}loss of a machine`;
  const exception = critical.length === 0 ? "" : ` except ${namesOf(critical)}`;
  const others = up.filter(({ quorumLost }) => !quorumLost);
  const needed = (subject: string, isNeeded: (machine: MachineLoss) => boolean): string[] =>
    others.some(isNeeded) ? [`${subject} ${namesOf(others.filter(isNeeded))}`] : [];
  const bound = new Set(others.flatMap(({ schedules }) => schedules));
  const guests = up.filter((one) => one.servers.length > 0 && one.sharesHostWith.length > 0);
  return [
    `the loss of any one machine${exception}`,
    ...needed(schedulesDo(bound.size, "need"), ({ schedules }) => schedules.length > 0),
    ...needed("some files are only on", (one) => one.templates.length + one.keptFiles.length > 0),
    ...needed("notifications may need", ({ notifications }) => notifications),
    ...needed("single sign-on may need", ({ signOn }) => signOn),
    ...needed("timed backups may need", ({ backups }) => backups === true),
    ...(guests.length > 0 ? [`${namesOf(guests)} share a host`] : []),
  ].join("; ");
}

/** A user whose servers are on one machine expects no failover, and so gets no warning about it. */
export function lossWarnings(losses: Losses): readonly LossWarning[] {
  const serving = losses.machines.filter(({ servers }) => servers.length > 0);
  const present = [...stoppedWarnings(losses), ...retentionWarnings(losses)];
  if (serving.length < 2) return present;
  return [
    ...present,
    ...quorumWarnings(serving),
    ...differenceWarnings(losses.differences),
    ...serverWarnings(losses),
  ];
}

export const warningLine = ({ text, remedy }: LossWarning): string =>
  remedy === "" ? text : `${text}; ${remedy}`;

function stoppedWarnings({ stopped }: Losses): readonly LossWarning[] {
  const reasons = [...new Set(stopped.map(({ reason }) => reason))].slice(0, REASONS_MAX);
  const groups = Map.groupBy(stopped, ({ reason }) => (reasons.includes(reason) ? reason : ""));
  return [...groups].map(([reason, group]) => {
    const subject = `${group.length === 1 ? "schedule" : "schedules"} ${namesOf(group)}`;
    const text = `${subject} cannot run now${reason === "" ? "" : `: ${reason}`}`;
    return { check: "schedules", text, remedy: "see nl help machines" };
  });
}

function retentionWarnings({ adoptedKeepMillis }: Losses): readonly LossWarning[] {
  if (adoptedKeepMillis === undefined) return [];
  const text = `jobs are still kept for ${formatDuration(adoptedKeepMillis)}, the keep-jobs of a removed server`;
  return [
    { check: "settings", text, remedy: "set a new value on every server (nl help machines)" },
  ];
}

function quorumWarnings(serving: readonly MachineLoss[]): readonly LossWarning[] {
  const critical = serving.filter(({ quorumLost, down }) => quorumLost && !down);
  if (critical.length === 0) return [];
  const text = `the cluster stops if ${critical.map(({ name }) => name).join(" or ")} is lost`;
  if (serving.length > 2) {
    const total = serving.flatMap(({ voters }) => voters).length;
    const isCrowded = critical.every(
      ({ voters }) => voters.length > 1 && 2 * voters.length >= total,
    );
    const remedy = isCrowded
      ? "it has at least half of the votes, and keeps them while the feature level is below 11 or another server is impaired (nl help standbys)"
      : "a voter that is down, low on disk space or cut off from another does not count (nl status, nl cluster members)";
    return [{ check: "machines", text, remedy }];
  }
  return [
    {
      check: "machines",
      text: `${text}: with servers on two machines, failover is manual and may lose the last writes (nl help runbook)`,
      remedy: `add a third: ${ADD_SERVER}`,
    },
  ];
}

/** Settings that divide the servers alike, and have the same remedy, share a warning. */
export function differenceWarnings(
  differences: readonly SettingDifference[],
): readonly LossWarning[] {
  const bySides = Map.groupBy(differences, ({ groups }) =>
    groups.map(({ nodes }) => `(${listed(nodes)})`).join(" and "),
  );
  return [...bySides].flatMap(([sides, group]) => {
    const settings = group.map(({ setting }) => setting);
    return [...Map.groupBy(settings, isCopied)].map(([canCopy, names]): LossWarning => {
      const verb = names.length === 1 ? "differs" : "differ";
      const note = names.includes("keep-jobs") ? ", so the longest keep-jobs applies" : "";
      return {
        check: "settings",
        text: `${names.join(", ")} ${verb} between the servers ${sides}${note}`,
        remedy: canCopy
          ? `copy the settings again with ${ADD_SERVER}, or set equal values (nl help machines)`
          : "set equal values on every server (nl help machines)",
      };
    });
  });
}

function serverWarnings({ unpublished, loopback }: Losses): readonly LossWarning[] {
  const warnings: LossWarning[] = [];
  if (unpublished.length > 0) {
    warnings.push({
      check: "settings",
      text: `the settings of ${listed(unpublished)} are unknown, so keep-jobs is suspended`,
      remedy: "start, upgrade or remove each such server",
    });
  }
  if (loopback.length > 0) {
    warnings.push({
      check: "settings",
      text: `the mail server or a webhook host of ${listed(loopback)} is on loopback, so it changes with the leader's machine`,
      remedy: "use an address that every server can reach",
    });
  }
  return warnings;
}

const namesOf = (items: readonly { readonly name: string }[]): string =>
  listed(items.map(({ name }) => name));

const schedulesDo = (count: number, verb: string): string =>
  `${counted(count, "schedule")} ${verb}${count === 1 ? "s" : ""}`;
