/** Titled groups of flags, for the help of commands that have many. Each title has flag names. */
type Groups = Readonly<Record<string, string>>;

const COMMON_TITLE = "Common flags";

const JOB_FLAGS: Groups = {
  [COMMON_TITLE]: "here upload image name env cpu memory timeout retries max-parallel",
  "Files and secrets": "outputs artifact volume copy stdin secret env-file output-keep",
  Resources: "memory-max gpus reserve device pids tmp shm",
  Placement: "machine require prefer placement priority concurrency after pending-timeout",
  Arrays: "array max-failures all-nodes unsafe-placeholders",
  Failures: "once on-lost lost-after grace accept",
  "Container and sandbox": "driver entrypoint workdir user network pull rm",
  "Cron's rules": "oversubscribe mailto kill-mode",
  Notifications: "notify notify-when",
  Templates: "type param payload",
  Identity: "label id idempotency-key",
};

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
  for (const groups of [JOB_FLAGS, NODE_FLAGS]) {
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
