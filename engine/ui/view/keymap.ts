import type { View } from "./ui-state.ts";

/**
 * One table drives the footer, the help and key dispatch. Bindings never conflict within a view.
 */
export type Action =
  | "view-cluster"
  | "view-jobs"
  | "view-schedules"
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

const TABLES: readonly View[] = ["cluster", "jobs", "schedules"];
const JOB_TABLES: readonly View[] = ["jobs", "node", "array"];
/** Views in which a job is selected or open. */
const OF_JOBS: readonly View[] = [...JOB_TABLES, "job", "flow"];
const PAGES: readonly View[] = ["node", "job", "array", "flow"];
const ALL: readonly View[] = [...TABLES, ...PAGES];

export const BINDINGS: readonly Binding[] = [
  bind("open", ["return"], ["cluster", ...JOB_TABLES, "flow", "schedules"], "open", true),
  bind("run-schedule", ["r"], ["schedules"], "run now", true),
  bind("pause-schedule", ["p"], ["schedules"], "pause/resume", true),
  bind("drain", ["d"], ["cluster", "node"], "drain", true),
  bind("undrain", ["u"], ["cluster", "node"], "undrain", true),
  bind("transfer", ["t"], ["cluster", "node"], "transfer leader", true),
  bind("cancel-job", ["x"], OF_JOBS, "cancel", true),
  bind("rerun", ["r"], OF_JOBS, "rerun", true),
  bind("shell", ["s"], [...JOB_TABLES, "flow"], "open shell", false),
  bind("shell", ["s"], ["job"], "shell", true),
  bind("flow", ["f"], JOB_TABLES, "show flow", false),
  bind("flow", ["f"], ["job"], "show flow", false),
  bind("log", ["l"], ["job"], "logs", true),
  bind("log", ["l"], [...JOB_TABLES, "flow"], "show logs", false),
  bind("hold", ["h"], OF_JOBS, "hold pending job", false),
  bind("release", ["H"], OF_JOBS, "release", false),
  bind("mark", [" "], JOB_TABLES, "mark", true),
  bind("mark-all", ["A"], JOB_TABLES, "mark/unmark all", false),
  bind("sort", ["o"], JOB_TABLES, "sort", true),
  bind("reverse", ["O"], JOB_TABLES, "reverse sort", false),
  bind("filter", ["/"], ["cluster", "jobs"], "filter", true),
  bind("search", ["/"], ["job"], "search", true),
  bind("wrap", ["w"], ["job"], "toggle line wrap", false),
  bind("older-match", ["n"], ["job"], "older match", false),
  bind("newer-match", ["N"], ["job"], "newer match", false),
  bind("view-cluster", ["1"], ALL, "cluster", false),
  bind("view-jobs", ["2"], ALL, "jobs", false),
  bind("view-schedules", ["3"], ALL, "schedules", false),
  bind("next-view", ["tab"], ALL, "next view", false),
  bind("up", ["up", "k"], ALL, "up", false),
  bind("down", ["down", "j"], ALL, "down", false),
  bind("page-up", ["pageup", "ctrl-u"], ALL, "page up", false),
  bind("page-down", ["pagedown", "ctrl-d"], ALL, "page down", false),
  bind("first", ["g", "home"], ALL, "first", false),
  bind("last", ["G", "end"], ALL, "last", false),
  bind("copy", ["y"], OF_JOBS, "copy ID", false),
  bind("reconnect", ["R"], ALL, "reconnect now", false),
  bind("back", ["escape"], ["cluster", "jobs"], "clear marks/filter", false),
  bind("back", ["escape", "q"], PAGES, "back", true),
  bind("help", ["?"], ALL, "help", true),
  bind("quit", ["q", "ctrl-c"], TABLES, "quit", true),
  bind("quit", ["ctrl-c"], PAGES, "quit", true),
];

export function actionOf(key: string, view: View): Action | null {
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
