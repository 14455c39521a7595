import { type Flag, HELP_GROUPS } from "../../engine/model/job-fields/field.ts";
import { FIELD_FLAGS } from "../../engine/model/job-fields/field-list.ts";

/** Titled groups of flags, for the help of commands that have many. Each title has flag names. */
type Groups = Readonly<Record<string, string>>;

const COMMON_TITLE = HELP_GROUPS.common;

/** The flags of a submission that set no field of the job. */
const SUBMISSION_FLAGS: Readonly<Record<string, string>> = {
  failures: "accept",
  sandbox: "rm",
  templates: "type param payload",
  identity: "id idempotency-key",
} satisfies Partial<Record<Flag["helpGroup"], string>>;

function jobGroups(): Groups {
  const position = ({ helpOrder = FIELD_FLAGS.length }: Flag): number => helpOrder;
  const flags = FIELD_FLAGS.map(({ flag }) => flag).sort((a, b) => position(a) - position(b));
  const groups = Object.entries(HELP_GROUPS).map(([group, title]) => {
    const names = flags.filter(({ helpGroup }) => helpGroup === group).map(({ name }) => name);
    return [title, [...names, SUBMISSION_FLAGS[group] ?? ""].join(" ")];
  });
  return Object.fromEntries(groups);
}

const NODE_FLAGS: Groups = {
  [COMMON_TITLE]: "dir config name join listen roles slots label",
  Jobs: "driver plain-fallback image container-reuse sandbox-reuse allow owner account folder shared volume sandbox-etc gpu placement",
  "Temporary workers": "drain-on-exit idle-exit lifetime",
  Network: "bind http web https-cert https-key dashboard-url proxy-url call-rate",
  "Job data": "keep-jobs min-free copy-limit upload-limit artifact-limit store store-limit store-*",
  Backups: "backup-*",
  Notifications: "notify-*",
  "Single sign-on": "oidc-*",
  "Compatibility APIs": "compat compat-*",
  "Raft and diagnostics":
    "learner no-campaign hold-level profile ephemeral snapshot-* log-level record record-*",
};

/** A command with fewer flags of a table keeps one list. */
const GROUPED_FLAGS_MIN = 20;

/**
 * The flags of a command by title, in the order to show them. A flag that is in no group is the
 * command's own, and comes first.
 */
export function groupFlags(names: readonly string[]): ReadonlyMap<string, readonly string[]> {
  for (const groups of [jobGroups(), NODE_FLAGS]) {
    const titled = Object.entries(groups).map(
      ([title, patterns]) => [title, matching(names, patterns)] as const,
    );
    const grouped = new Set(titled.flatMap(([, flags]) => flags));
    if (grouped.size < GROUPED_FLAGS_MIN) continue;
    const own = names.filter((name) => !grouped.has(name));
    const withOwn = titled.map(
      ([title, flags]) => [title, title === COMMON_TITLE ? [...own, ...flags] : flags] as const,
    );
    return new Map(withOwn.filter(([, flags]) => flags.length > 0));
  }
  return new Map(names.length === 0 ? [] : [["Flags", names]]);
}

function matching(names: readonly string[], patterns: string): readonly string[] {
  const found = patterns.split(" ").flatMap((pattern) => {
    const prefix = pattern.endsWith("*") ? pattern.slice(0, -1) : null;
    return names.filter((name) => (prefix === null ? name === pattern : name.startsWith(prefix)));
  });
  return [...new Set(found)];
}
