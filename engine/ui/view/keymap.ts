import { TABS, type View } from "./ui-state.ts";

/**
 * One table drives the footer, the help and key dispatch. Bindings never conflict within a view.
 */
export type Action =
  | "view-cluster"
  | "view-jobs"
  | "view-schedules"
  | "view-flows"
  | "view-queue"
  | "view-dead-letters"
  | "pane"
  | "drop"
  | "next-view"
  | "up"
  | "down"
  | "page-up"
  | "page-down"
  | "first"
  | "last"
  | "open"
  | "back"
  | "filter"
  | "search"
  | "older-match"
  | "newer-match"
  | "log"
  | "wrap"
  | "mark"
  | "mark-all"
  | "sort"
  | "reverse"
  | "drain"
  | "undrain"
  | "transfer"
  | "cancel-job"
  | "rerun"
  | "hold"
  | "release"
  | "approve"
  | "reject"
  | "flow"
  | "shell"
  | "run-schedule"
  | "pause-schedule"
  | "copy"
  | "reconnect"
  | "help"
  | "quit";

export type Binding = {
  readonly action: Action;
  readonly keys: readonly string[];
  readonly views: readonly View[];
  readonly label: string;
  /** Shown in the footer, in this order. */
  readonly footer: boolean;
};

const TABLES: readonly View[] = [...TABS, "activity"];
const SORTABLE: readonly View[] = ["jobs", "node", "array"];
const JOB_TABLES: readonly View[] = [...SORTABLE, "activity", "dead-letters"];
/** Lists in which the cursor is on a job. */
const JOB_LISTS: readonly View[] = [...JOB_TABLES, "flow", "queue"];
/** Views in which a job is selected or open. */
const JOB_VIEWS: readonly View[] = [...JOB_LISTS, "job"];
const except = (views: readonly View[], ...others: readonly View[]): readonly View[] =>
  views.filter((view) => !others.includes(view));
const ACTIVE_JOB_VIEWS = except(JOB_VIEWS, "dead-letters");
const PAGES: readonly View[] = ["node", "job", "array", "flow", "runs"];
const ALL: readonly View[] = [...TABLES, ...PAGES];

export const BINDINGS: readonly Binding[] = [
  bind("open", ["return"], ["cluster", ...JOB_LISTS, "schedules", "runs", "flows"], "open", true),
  bind("run-schedule", ["r"], ["schedules", "runs"], "run now", true),
  bind("pause-schedule", ["p"], ["schedules", "runs"], "pause/resume", true),
  bind("drain", ["d"], ["cluster", "node"], "drain", true),
  bind("undrain", ["u"], ["cluster", "node"], "undrain", true),
  bind("transfer", ["t"], ["cluster", "node"], "transfer leader", true),
  bind("cancel-job", ["x"], ACTIVE_JOB_VIEWS, "cancel", true),
  bind("rerun", ["r"], except(ACTIVE_JOB_VIEWS, "queue"), "rerun", true),
  bind("rerun", ["r"], ["dead-letters"], "retry", true),
  bind("rerun", ["r"], ["flows"], "resume", true),
  bind("drop", ["d"], ["dead-letters"], "drop", true),
  bind("shell", ["s"], [...SORTABLE, "activity", "flow"], "open shell", false),
  bind("shell", ["s"], ["job"], "shell", true),
  bind("flow", ["f"], [...JOB_TABLES, "queue"], "show flow", false),
  bind("flow", ["f"], ["job"], "show flow", false),
  bind("log", ["l"], ["job"], "logs", true),
  bind("log", ["l"], JOB_LISTS, "show logs", false),
  bind("hold", ["h"], except(ACTIVE_JOB_VIEWS, "queue"), "hold pending job", false),
  bind("release", ["H"], except(ACTIVE_JOB_VIEWS, "queue"), "release", false),
  bind("hold", ["h"], ["queue"], "hold", true),
  bind("release", ["H"], ["queue"], "release", true),
  bind("approve", ["a"], except(ACTIVE_JOB_VIEWS, "array"), "approve", false),
  bind("reject", ["X"], except(ACTIVE_JOB_VIEWS, "array"), "reject", false),
  bind("mark", [" "], JOB_TABLES, "mark", true),
  bind("mark-all", ["A"], JOB_TABLES, "mark/unmark all", false),
  bind("sort", ["o"], SORTABLE, "sort", true),
  bind("reverse", ["O"], SORTABLE, "reverse sort", false),
  bind("filter", ["/"], ["cluster", "activity", "jobs"], "filter", true),
  bind("search", ["/"], ["job"], "search", true),
  bind("wrap", ["w"], ["job"], "toggle line wrap", false),
  bind("older-match", ["n"], ["job"], "older match", false),
  bind("newer-match", ["N"], ["job"], "newer match", false),
  bind("view-cluster", ["1"], ALL, "cluster", false),
  bind("view-jobs", ["2"], ALL, "jobs", false),
  bind("view-schedules", ["3"], ALL, "schedules", false),
  bind("view-flows", ["4"], ALL, "flows", false),
  bind("view-queue", ["5"], ALL, "queue", false),
  bind("view-dead-letters", ["6"], ALL, "dead letters", false),
  bind("pane", ["p"], ["cluster", ...JOB_LISTS], "toggle side pane", false),
  bind("next-view", ["tab"], ALL, "next view", false),
  bind("up", ["up", "k"], ALL, "up", false),
  bind("down", ["down", "j"], ALL, "down", false),
  bind("page-up", ["pageup", "ctrl-u"], ALL, "page up", false),
  bind("page-down", ["pagedown", "ctrl-d"], ALL, "page down", false),
  bind("first", ["g", "home"], ALL, "first", false),
  bind("last", ["G", "end"], ALL, "last", false),
  bind("copy", ["y"], JOB_VIEWS, "copy ID", false),
  bind("reconnect", ["R"], ALL, "reconnect now", false),
  bind("back", ["escape"], ["cluster", "jobs"], "clear marks/filter", false),
  bind("back", ["escape"], ["dead-letters"], "clear marks", false),
  bind("back", ["escape"], ["activity"], "nodes", true),
  bind("back", ["escape", "q"], PAGES, "back", true),
  bind("help", ["?"], ALL, "help", true),
  bind("quit", ["q", "ctrl-c"], TABLES, "quit", true),
  bind("quit", ["ctrl-c"], PAGES, "quit", true),
];

export function actionForKey(key: string, view: View): Action | null {
  const binding = BINDINGS.find(({ keys, views }) => keys.includes(key) && views.includes(view));
  return binding?.action ?? null;
}

export const keyName = (key: string): string => NAMES[key] ?? key;

const NAMES: Readonly<Record<string, string>> = {
  " ": "space",
  return: "↵",
  escape: "esc",
  up: "↑",
  down: "↓",
  pageup: "PgUp",
  pagedown: "PgDn",
};

function bind(
  action: Action,
  keys: readonly string[],
  views: readonly View[],
  ...[label, footer]: readonly [string, boolean]
): Binding {
  return { action, keys, views, label, footer };
}
