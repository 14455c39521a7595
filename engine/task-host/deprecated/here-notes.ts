import { type FileGroup, GROUP_NAMES_MAX, listedNames } from "../../model/files/file-report.ts";
import { hereNote, NOTE_STARTS } from "../../model/legacy/names-in-note.ts";
import { privateName } from "../../model/notes/private-names.ts";
import { shortName } from "./sort-matches.ts";

type Wording = {
  readonly reportsFiles?: boolean | undefined;
  readonly resumes?: boolean | undefined;
};
type Starts = Readonly<Record<string, string>>;

const { link, older, resumed, touched } = NOTE_STARTS;
const LEFT_OVER = "not kept, because earlier work left them: ";

/** The groups that the detail names. A job with `resumes` has declared what happens to its leftovers. */
const DECLARED: Starts = { link, touched };
const UNDECLARED: Starts = { ...DECLARED, resumed, omitted: LEFT_OVER, earlier: LEFT_OVER };
/** Below feature level 12, apply reads these notes instead of a report. */
const WITHOUT_REPORT: Starts = { ...DECLARED, resumed, omitted: touched, unchanged: older };

/** The notes for an attempt's detail. `unwritten` are the patterns that have only other matches. */
export function hereNotes(
  groups: readonly FileGroup[],
  unwritten: readonly string[],
  { reportsFiles, resumes }: Wording,
): readonly string[] {
  const starts = reportsFiles ? (resumes === undefined ? UNDECLARED : DECLARED) : WITHOUT_REPORT;
  const notes = groups
    .filter(({ kind }) => kind in starts)
    // A pattern that is a file's name has named that file already.
    .filter(({ names, count }) => count > names.filter((one) => unwritten.includes(one)).length)
    .map((group) => `artifacts: ${starts[group.kind]}${privateName(listedNames(group))}`);
  if (unwritten.length === 0) return notes;
  const names = unwritten.slice(0, GROUP_NAMES_MAX).map(shortName);
  return [hereNote("unwritten", names, unwritten.length), ...notes];
}
