import type { OperationName } from "../../model/operations.ts";
import { TABS, type View } from "./ui-state.ts";

/** The actions are those that `BINDINGS` names. */
export type Action = (typeof BINDINGS)[number]["action"];

export type Binding<Name = Action> = {
  readonly action: Name;
  readonly keys: readonly string[];
  readonly views: readonly View[];
  readonly label: string;
  /** Shown in the footer, in this order. */
  readonly footer: boolean;
};

const TABLES: readonly View[] = [...TABS, "problems", "activity"];
const SORTABLE: readonly View[] = ["jobs", "node", "array"];
const JOB_TABLES: readonly View[] = [...SORTABLE, "activity", "dead-letters"];
/** Lists in which the cursor is on a job. */
const JOB_LISTS: readonly View[] = [...JOB_TABLES, "flow", "queue"];
/** Views in which a job is selected or open. */
const JOB_VIEWS: readonly View[] = [...JOB_LISTS, "job"];
const except = (views: readonly View[], ...others: readonly View[]): readonly View[] =>
  views.filter((view) => !others.includes(view));
const ACTIVE_JOB_VIEWS = except(JOB_VIEWS, "dead-letters");
const PAGES: readonly View[] = ["node", "job", "array", "flow", "runs", "spec", "node-log"];
const ALL: readonly View[] = [...TABLES, ...PAGES];

/** One table drives the footer, the help and key dispatch. Bindings never conflict within a view. */
export const BINDINGS = [
  bind(
    "open",
    ["return"],
    ["problems", "cluster", ...JOB_LISTS, "schedules", "runs", "flows"],
    "open",
    true,
  ),
  bind("rerun", ["a"], ["runs"], "rerun", true),
  bind("rerun", ["r"], ["problems"], "rerun", true),
  bind("run-schedule", ["r"], ["schedules", "runs"], "run now", true),
  bind("pause-schedule", ["p"], ["schedules", "runs"], "pause/resume", true),
  bind("drain", ["d"], ["cluster", "node"], "drain", true),
  bind("undrain", ["u"], ["cluster", "node"], "undrain", true),
  bind("transfer", ["t"], ["cluster"], "transfer leader", true),
  bind("transfer", ["t"], ["node"], "transfer leader", false),
  bind("node-log", ["L"], ["node"], "node log", true),
  bind("node-log", ["L"], ["cluster"], "node log", false),
  bind("pause-cluster", ["P"], TABLES, "pause/resume cluster", false),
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
  bind("log", ["l"], [...JOB_LISTS, "problems", "runs"], "show logs", false),
  bind("spec", ["i"], ["queue"], "spec", true),
  bind("spec", ["i"], except(JOB_LISTS, "queue"), "spec, why it waits", false),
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
  bind("filter", ["/"], except(ALL, "job", "spec", "problems"), "filter", true),
  bind("search", ["/"], ["job"], "search", true),
  bind("earlier-attempt", ["["], ["job"], "prev attempt", true),
  bind("later-attempt", ["]"], ["job"], "next attempt", false),
  bind("pager", ["v"], ["job"], "pager", true),
  bind("times", ["t"], ["job"], "times", true),
  bind("spec", ["i"], ["job"], "spec", true),
  bind("wrap", ["w"], ["job"], "toggle line wrap", false),
  bind("older-match", ["n"], ["job"], "older match", false),
  bind("newer-match", ["N"], ["job"], "newer match", false),
  bind(
    "page",
    TABS.map((_, at) => String(at + 1)),
    ALL,
    "go to page",
    false,
  ),
  bind("pane", ["p"], ["problems", "cluster", ...JOB_LISTS], "toggle preview", false),
  bind("next-view", ["tab"], ALL, "next view", false),
  bind("up", ["up", "k"], ALL, "up", false),
  bind("down", ["down", "j"], ALL, "down", false),
  bind("page-up", ["pageup", "ctrl-u"], ALL, "page up", false),
  bind("page-down", ["pagedown", "ctrl-d"], ALL, "page down", false),
  bind("first", ["g", "home"], ALL, "first", false),
  bind("last", ["G", "end"], ALL, "last", false),
  bind("copy", ["y"], JOB_VIEWS, "copy ID", false),
  bind("mouse", ["m"], ALL, "mouse on/off", false),
  bind("reconnect", ["R"], ALL, "reconnect now", false),
  bind("back", ["escape"], TABS, "clear marks/filter", false),
  bind("back", ["escape"], ["problems", "activity"], "nodes", true),
  bind("back", ["escape", "q"], PAGES, "back", true),
  bind("help", ["?"], ALL, "help", true),
  bind("quit", ["q", "ctrl-c"], TABLES, "quit", true),
  bind("quit", ["ctrl-c"], PAGES, "quit", false),
] as const;

/** The call behind each action that changes something. A role or `--read-only` can forbid it. */
export const OPERATIONS: Partial<Readonly<Record<Action, OperationName>>> = {
  drain: "Nodes.DrainNode",
  undrain: "Nodes.UndrainNode",
  transfer: "Cluster.TransferLeader",
  "cancel-job": "Jobs.CancelJob",
  rerun: "Jobs.RerunJob",
  drop: "Jobs.DropDeadLetters",
  hold: "Jobs.HoldJob",
  release: "Jobs.HoldJob",
  approve: "Jobs.ApproveJob",
  reject: "Jobs.ApproveJob",
  shell: "Programs.Exchange",
  "run-schedule": "Schedules.RunSchedule",
  "pause-schedule": "Schedules.PauseSchedule",
  "pause-cluster": "Cluster.PauseCluster",
};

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

function bind<const Name extends string>(
  action: Name,
  keys: readonly string[],
  views: readonly View[],
  ...[label, footer]: readonly [string, boolean]
): Binding<Name> {
  return { action, keys, views, label, footer };
}
