import { HIDDEN_NAME } from "../notes/private-names.ts";

/** A note of `names-in-note.ts`, or a remark on it, and then its names. No name has a semicolon. */
const LIST =
  /((?:artifacts: (?:not kept|not followed|kept from)|did not keep|kept files of)[^:;]*): [^;]*/g;
/** A name here can contain anything, so it ends only where its reason begins. */
const SKIPPED =
  /(artifacts: \d+ skipped: (?:nl cannot read )?).*?(?=: (?:over the|not enough disk|unchanged since|its directory was|the directory is|the link leads|the name is not|make artifacts|copy the files)|…$)/g;
const INPUT = /(the link |cannot unpack )".*?(?= leads out of|: rename the|: correct the|…$)/g;

/**
 * A detail, remark or alert for a user who may not list a job's files. It works on the text, which is
 * the only record of an attempt without a report.
 */
export const withoutFileNames = (text: string): string =>
  text.replace(LIST, "$1").replace(SKIPPED, hidden).replace(INPUT, hidden);

const hidden = (_: string, start: string): string => start + HIDDEN_NAME;
