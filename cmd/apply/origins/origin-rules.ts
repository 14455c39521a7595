import { nlFailure } from "../../cli/nl-failure.ts";
import { CRONTAB_PROJECT } from "../crontab-check.ts";
import type { ApplyOptions, Change, NamedResource, StoredResource } from "../desired-resource.ts";
import type { DesiredFiles } from "../desired-set.ts";

/** One stored resource of the caller that the files do not define. */
export type Absent = {
  readonly noun: string;
  readonly name: string;
  /** It came from these files. */
  readonly isOwn: boolean;
  readonly project: StoredResource["project"];
};

type Claim = Pick<ApplyOptions, "stored" | "takeOver" | "project"> & { readonly isOwn: boolean };

const NAMED_MAX = 10;

/** These differ although the definitions are equal. */
const OUTSIDE_DEFINITION = ["project", "role", "times"];

/** The origin to send: absent keeps the stored one, and empty removes it. */
export function wantedOrigin(
  { file }: NamedResource,
  { origins }: DesiredFiles,
  { stored, takeOver, isOwn, project = stored?.project }: Claim,
): string | undefined {
  if (origins === undefined || CRONTAB_PROJECT.test(project ?? "")) return undefined;
  return origins.originOf(file, stored?.origin) ?? (takeOver || isOwn ? "" : undefined);
}

/** Throws if a change would replace what another file has defined. */
export function rejectOtherOrigin(
  { fields }: Change,
  { origins }: DesiredFiles,
  claim: Claim,
): void {
  const { stored, takeOver, project, isOwn } = claim;
  if (origins === undefined || stored?.origin === undefined || takeOver || isOwn) return;
  if (project !== undefined && project === stored.project) return;
  if (fields.every((field) => OUTSIDE_DEFINITION.includes(field))) return;
  const hint = "choose another name; or, to replace that schedule, add --take-over";
  throw nlFailure("wrong_state", `is already defined by ${stored.origin}`, hint);
}

/** Throws if what the files lack could be meant either to stay or to go. `prune` is null if not given. */
export function rejectAbsent(
  absent: readonly Absent[],
  { project, prune }: { readonly project: string | undefined; readonly prune: boolean | null },
): void {
  const unknown = absent.filter((one) => !one.isOwn && (project ?? one.project) === undefined);
  if (prune && unknown.length > 0) {
    const message = `--prune cannot tell whether to remove ${listed(unknown)}, which these files are not known to have defined`;
    const hint = `to keep ${them(unknown)}, write "project: NAME" in the files; otherwise run ${removal(unknown)}`;
    throw nlFailure("wrong_state", message, hint);
  }
  const left = absent.filter(({ isOwn }) => isOwn);
  if (prune !== null || left.length === 0) return;
  const message = `these files no longer define ${listed(left)}, which would keep running`;
  const remove = unknown.length === 0 ? "add --prune" : `run ${removal(left)}`;
  const hint = `to remove ${them(left)}, ${remove}; to keep ${them(left)}, add --no-prune`;
  throw nlFailure("wrong_state", message, hint);
}

const them = ({ length }: readonly Absent[]): string => (length === 1 ? "it" : "them");

function listed(all: readonly Absent[]): string {
  const names = all.slice(0, NAMED_MAX).map(({ noun, name }) => `${noun} ${name}`);
  return names.join(", ") + (all.length > NAMED_MAX ? ` and ${all.length - NAMED_MAX} more` : "");
}

const removal = ([first, ...others]: readonly Absent[]): string =>
  `nl ${first?.noun} rm ${first?.name}${others.length > 0 ? ", and so on" : ""}`;
