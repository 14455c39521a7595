import type {
  ClusterStatus,
  FlowInfo,
  FlowStep,
  Job,
  QueuedJob,
  Schedule,
  ScheduleRun,
} from "../../client/client.ts";
import { EVERYTHING, type JobFilter } from "../../model/jobs/job-filter.ts";
import type { DrainRequest } from "../../model/node/drain-request.ts";
import { ATTENTION_FIRST, type JobSort } from "./job-order.ts";
import type { Size } from "./line.ts";

/** Header, tabs and rule above the body; message and shortcuts below it. */
export const CHROME_ROWS = 5;

/** The numbered pages, in order. */
export const TABS = [
  "cluster",
  "jobs",
  "schedules",
  "flows",
  "queue",
  "dead-letters",
  "events",
] as const;
export type Tab = (typeof TABS)[number];

/** The first page has three lists: `problems`, the nodes in `cluster`, and the jobs in `activity`. */
export type View =
  Tab | "problems" | "activity" | "node" | "job" | "array" | "flow" | "runs" | "spec" | "node-log";

export const FIRST_PAGE: readonly View[] = ["problems", "cluster", "activity"];

/** Pages that scroll and have no cursor. */
export const TEXT_VIEWS: readonly View[] = ["events", "spec", "node-log"];

/** The lists that the cluster is searched for, because the watch has only recent jobs. */
export type SearchedList = "jobs" | "node" | "array";

export type Found = {
  /** The node or array that was searched, and the filter. */
  readonly scope: string;
  readonly filterText: string;
  readonly rows: readonly Job[];
  /** Why jobs may be missing; empty if none is. */
  readonly note: string;
};

/** The text of a job's spec or a node's log, below its notes. */
export type PageText = {
  readonly id: string;
  readonly notes: readonly string[];
  readonly lines: readonly string[];
};

export type ClusterEvents = NonNullable<ClusterStatus["recent"]>["events"];

/** The start of a list that may be longer. */
export type Listing<T> = { readonly rows: readonly T[]; readonly total: number };

/** Confirms a moderately dangerous action: consequences first, the equivalent command last. */
export type Dialog = {
  readonly title: string;
  readonly facts: readonly string[];
  readonly cli: string;
  /** Null while a field is invalid. */
  readonly effect: Effect | null;
  /** Defaults to No. */
  readonly focus: "no" | "yes" | DrainField;
  readonly fields?: DrainFields;
  /** Facts that speak against the action. */
  readonly warnings?: readonly string[];
  /** The other way to confirm, which `c` switches to. */
  readonly alternative?: Pick<Dialog, "cli" | "effect" | "warnings">;
  /** The other scope of a rerun, which `o` switches to. */
  readonly other?: Dialog | undefined;
};

export const DRAIN_FIELDS = ["nodes", "deadline", "reason"] as const;
export type DrainField = (typeof DRAIN_FIELDS)[number];
export type DrainFields = Readonly<Record<DrainField, string>>;

/** A side effect for the renderer's host to perform. The result comes back as a message. */
export type Effect =
  | { readonly kind: "drain"; readonly requests: readonly DrainRequest[] }
  | { readonly kind: "undrain" | "transfer"; readonly nodeId: string }
  | {
      readonly kind: "rerun";
      /** The runs that are continued before the jobs are rerun. */
      readonly flowIds?: readonly string[];
      readonly jobIds: readonly string[];
      /** The arrays among them whose completed elements are kept. */
      readonly partialIds?: readonly string[];
      readonly current?: true;
      readonly original?: true;
    }
  | {
      readonly kind: "resume-flow";
      readonly flowId: string;
      readonly onlyStep?: string;
      readonly current?: true;
      readonly original?: true;
    }
  /** Reads what the rerun of these jobs applies to, and then shows its dialog. */
  | {
      readonly kind: "plan-rerun";
      readonly jobIds: readonly string[];
      /** Of the first job. */
      readonly title: string;
      readonly isScheduled: boolean;
    }
  /** Reads what has changed since a scheduled run, and then shows the dialog of its rerun. */
  | { readonly kind: "check-run"; readonly dialog: Dialog }
  | { readonly kind: "cancel" | "hold" | "release" | "drop"; readonly jobIds: readonly string[] }
  | { readonly kind: "approve" | "reject"; readonly jobIds: readonly string[] }
  | { readonly kind: "run"; readonly name: string }
  /** Without `noCatchUp`, a resumption first asks whether to start a paused time. */
  | {
      readonly kind: "pause";
      readonly name: string;
      readonly paused: boolean;
      readonly noCatchUp?: boolean;
    }
  | { readonly kind: "pause-cluster" | "resume-cluster" }
  | { readonly kind: "shell"; readonly jobId: string }
  /** Shows all output of an attempt in the user's pager. Attempt 0 is the latest. */
  | {
      readonly kind: "pager";
      readonly jobId: string;
      readonly attempt: number;
      readonly showsTimes: boolean;
    }
  /** Copies text to the clipboard. */
  | { readonly kind: "copy"; readonly text: string }
  | { readonly kind: "reconnect" | "quit" };

export type Message = {
  readonly text: string;
  readonly tone: "plain" | "ok" | "warn" | "error";
  /** The message explains why actions are unavailable, and clears when they are available. */
  readonly isOfWaiting?: boolean;
};

/** Output lines of the open job. */
export type LogState = {
  readonly jobId: string;
  readonly lines: readonly string[];
  readonly partial: string;
  /** When each line was written, and then the partial one. Unix milliseconds, or 0 if unknown. */
  readonly times?: readonly number[];
  /** The lines that were read and then forgotten. */
  readonly dropped: number;
  /** The output has earlier lines than these. Their number is unknown if reading began later. */
  readonly hasEarlier?: boolean;
  /** The end of a long line is missing. */
  readonly hasCutLines?: boolean;
  /** Set if the lines are the matches of this text in the whole output, with their context. */
  readonly excerptsOf?: string;
  readonly state: "reading" | "searching" | "ended" | "failed";
  readonly note: string;
};

/** `line` counts from the first line ever read, so it stays valid when old lines are dropped. */
export type Search = {
  readonly text: string;
  readonly line: number;
  /** The loaded lines are not all, so the output is read again from its start. */
  readonly readsAll?: boolean;
};

export type OpenFlow = { readonly info: FlowInfo; readonly steps: readonly FlowStep[] };

export type ListFilter = Pick<UiState, "filter" | "filterText">;

/** A navigation history entry: the view to return to. */
export type Stop = Pick<UiState, "view" | "jobId" | "arrayId" | "flowId" | "filter" | "filterText">;

/** The user's selections and inputs, independent of cluster data. */
export type UiState = {
  /** The terminal size, which determines the page size. */
  readonly size: Size;
  readonly view: View;
  readonly problemKey: string;
  readonly nodeId: string;
  /** Selection follows the job's id, not its row: rows may move under the cursor. */
  readonly jobId: string;
  /** The last valid filter; updated while the user types. */
  readonly filter: JobFilter;
  readonly filterText: string;
  /** The filters of the top-level lists, as they were when the cursor left them. */
  readonly otherFilters: Readonly<Partial<Record<View, ListFilter>>>;
  readonly sort: JobSort;
  /** IDs of the jobs that the next action applies to, instead of the selected job. */
  readonly marked: ReadonlySet<string>;
  readonly found: Readonly<Partial<Record<SearchedList, Found>>>;
  /** The array and flow that are open, or from which the job was opened. Empty if none. */
  readonly arrayId: string;
  readonly flowId: string;
  /** Sort order of array elements. */
  readonly elementSort: JobSort;
  readonly trail: readonly Stop[];
  /** The filter or log search being typed; otherwise null. */
  readonly draft: string | null;
  readonly dialog: Dialog | null;
  readonly message: Message | null;
  readonly help: boolean;
  /** Lines scrolled up from the end of the log; 0 = following. */
  readonly logScroll: number;
  /** Whether long lines wrap. */
  readonly logWraps: boolean;
  readonly showsLogTimes: boolean;
  /** The attempt whose output is shown; 0 = the latest. */
  readonly logAttempt: number;
  /** Whether the output fills the screen. */
  readonly isLogAlone: boolean;
  readonly log: LogState | null;
  readonly search: Search | null;
  /** The open job with its attempts, which list rows omit. Null until loaded. */
  readonly detail: Job | null;
  /** The open flow. Null until loaded. */
  readonly flow: OpenFlow | null;
  /** Null until loaded. */
  readonly schedules: readonly Schedule[] | null;
  readonly scheduleName: string;
  /** The runs of the schedule that was opened last. */
  readonly runs: { readonly scheduleName: string; readonly rows: readonly ScheduleRun[] } | null;
  readonly selectedRunKey: string;
  /** The lists of their pages. Null until loaded. */
  readonly flows: readonly FlowInfo[] | null;
  readonly queue: Listing<QueuedJob> | null;
  readonly deadLetters: Listing<Job> | null;
  readonly selectedFlowId: string;
  /** Oldest first. Null until loaded. */
  readonly events: ClusterEvents | null;
  readonly spec: PageText | null;
  readonly nodeLog: PageText | null;
  /** The average number of jobs that ran on a node, for each interval of the last hour. */
  readonly nodeLoad: { readonly nodeId: string; readonly running: readonly number[] } | null;
  /** Rows scrolled on a page of text: from its top, or from the end of a log. */
  readonly textScroll: number;
  /** No key changes the cluster or opens a shell. */
  readonly isReadOnly: boolean;
  /** Whether the terminal reports the mouse. It then selects text only with Shift. */
  readonly hasMouse: boolean;
  /** Whether a wide or tall terminal shows the preview. */
  readonly hasPane: boolean;
  /** The selected job whose details and output are loaded. Follows the cursor with a delay. */
  readonly previewId: string;
};

export const INITIAL_UI: UiState = {
  size: { columns: 80, rows: 24 },
  view: "cluster",
  problemKey: "",
  nodeId: "",
  jobId: "",
  filter: EVERYTHING,
  filterText: "",
  otherFilters: {},
  sort: ATTENTION_FIRST,
  marked: new Set(),
  found: {},
  arrayId: "",
  flowId: "",
  trail: [],
  elementSort: { by: "state", isReversed: false },
  draft: null,
  dialog: null,
  message: null,
  help: false,
  logScroll: 0,
  logWraps: false,
  showsLogTimes: false,
  logAttempt: 0,
  isLogAlone: false,
  log: null,
  search: null,
  detail: null,
  flow: null,
  schedules: null,
  scheduleName: "",
  runs: null,
  selectedRunKey: "",
  flows: null,
  queue: null,
  deadLetters: null,
  selectedFlowId: "",
  events: null,
  spec: null,
  nodeLog: null,
  nodeLoad: null,
  textScroll: 0,
  isReadOnly: false,
  hasMouse: true,
  hasPane: true,
  previewId: "",
};

/** The page from which the current view was opened. */
export function activeTab({ view, trail }: UiState): Tab {
  const root = trail[0]?.view ?? view;
  if (FIRST_PAGE.includes(root) || root === "node") return "cluster";
  return TABS.find((tab) => tab === root) ?? "jobs";
}

/** The job whose details and output are needed; empty if none. */
export const followedJob = ({ view, jobId, previewId }: UiState): string =>
  view === "job" ? jobId : previewId;

/** Applies new output. If the user has scrolled up, the same lines stay visible. */
export function withLog(ui: UiState, log: LogState): UiState {
  const grown = ui.log?.jobId === log.jobId ? lineCount(log) - lineCount(ui.log) : 0;
  const logScroll = ui.logScroll === 0 ? 0 : Math.min(log.lines.length, ui.logScroll + grown);
  return { ...ui, log, logScroll };
}

const lineCount = ({ lines, dropped }: LogState): number => lines.length + dropped;
