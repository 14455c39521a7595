import {
  approvalDialog,
  cancelDialog,
  dropDialog,
  pauseDialog,
  runDialog,
  transferDialog,
} from "./dialogs.ts";
import { drainDialog, editDrainDialog, pasteInDialog } from "./drain-dialog.ts";
import { jobToRepair } from "./failed-job.ts";
import { type JobSort, SORT_KEYS } from "./job-order.ts";
import { jobTitle } from "./job-rows.ts";
import { type Action, actionForKey, OPERATIONS } from "./keymap.ts";
import { toList } from "./lists/list-filters.ts";
import { scrollLog, showAttempt } from "./logs/log-scroll.ts";
import { show } from "./logs/log-search.ts";
import { type Model, whyActionsWait } from "./model.ts";
import { type Clicked, clickedBy } from "./mouse.ts";
import { awaitedDialog, resumeFlowDialog } from "./runs/rerun-dialog.ts";
import { whileChecking } from "./runs/rerun-versions.ts";
import { chosenSchedule, pauseEffects } from "./schedule-selection.ts";
import { causeId } from "./screens/cause-lines.ts";
import { PANE_NEEDS, panePosition } from "./screens/pane-layout.ts";
import { scrollText } from "./screens/text-screen.ts";
import {
  actedOn,
  activeSort,
  back,
  currentChoice,
  findJob,
  mark,
  markAll,
  move,
  open,
  openJob,
  openNodeLog,
  openSelectedFlow,
  openSpec,
  selectedFlow,
  selectedJob,
  selectedNode,
} from "./selection.ts";
import { pressWhileTyping, typed } from "./typing.ts";
import {
  activeTab,
  type Dialog,
  type Effect,
  TABS,
  type Tab,
  TEXT_VIEWS,
  type UiState,
} from "./ui-state.ts";

export type Pressed = { readonly ui: UiState; readonly effects: readonly Effect[] };

/** Handles a key press. All screen behaviour is here, independent of the terminal. */
export function press(ui: UiState, key: string, model: Model): Pressed {
  if (key === "ctrl-c") return { ui, effects: [{ kind: "quit" }] };
  if (ui.dialog !== null) {
    const dialog = editDrainDialog(ui.dialog, key, model);
    return dialog === null ? pressInDialog(ui, ui.dialog, key) : only({ ...ui, dialog });
  }
  if (ui.draft !== null) return only(pressWhileTyping(ui, key, model));
  if (ui.help) return only({ ...ui, help: false });
  if (key === "wheel-up" || key === "wheel-down") return only(turnWheel(ui, key, model));
  const clicked = clickedBy(key, ui, model);
  if (clicked !== undefined) return only(click({ ...ui, message: null }, clicked, model));
  const action = actionForKey(key, ui.view);
  if (action === "page") return only(elsewhere(ui, TABS[Number(key) - 1] ?? "cluster"));
  return action === null ? only(ui) : perform({ ...ui, message: null }, action, model);
}

const WHEEL_LINES = 3;

/** The wheel moves the cursor of a list, and scrolls text by several lines. */
function turnWheel(ui: UiState, key: string, model: Model): UiState {
  const action = key === "wheel-up" ? "up" : "down";
  const isText = ui.view === "job" || TEXT_VIEWS.includes(ui.view);
  let turned = ui;
  for (let step = 0; step < (isText ? WHEEL_LINES : 1); step++)
    turned = navigate(turned, action, model);
  return turned;
}

/** A click selects a row or a page. A click on the selected row opens it. */
function click(ui: UiState, { id, list = ui.view, isSelected }: Clicked, model: Model): UiState {
  if (id === "") return elsewhere(ui, TABS.find((tab) => tab === list) ?? "cluster");
  if (isSelected) return open(ui, model);
  const inList = list === ui.view ? ui : { ...toList(ui, list), marked: new Set<string>() };
  return { ...inList, [currentChoice(inList, model).field]: id };
}

/** Pasted text never triggers shortcuts: it goes into the active input or is ignored. */
export function paste(ui: UiState, text: string, model: Model): UiState {
  const line = text.replace(/\s+/g, " ");
  if (ui.dialog !== null) return { ...ui, dialog: pasteInDialog(ui.dialog, line, model) };
  return ui.draft === null ? ui : typed(ui, ui.draft + line);
}

function perform(ui: UiState, action: Action, model: Model): Pressed {
  switch (action) {
    case "reconnect":
    case "quit":
      return { ui, effects: [{ kind: action }] };
    case "copy":
      return copyIds(ui, model);
    case "pager": {
      const { jobId, logAttempt: attempt, showsLogTimes: showsTimes } = ui;
      return { ui, effects: [{ kind: "pager", jobId, attempt, showsTimes }] };
    }
    default:
      return action in OPERATIONS
        ? act(onSelectedJob(ui, model), action, model)
        : only(navigate(ui, action, model));
  }
}

/** A cursor that has not been moved is on the first row, and an action moves its job from there. */
function onSelectedJob(ui: UiState, model: Model): UiState {
  if (currentChoice(ui, model).field !== "jobId") return ui;
  return { ...ui, jobId: selectedJob(ui, model) ?? ui.jobId };
}

function copyIds(ui: UiState, model: Model): Pressed {
  const text = actedOn(ui, model)
    .map(({ id }) => id)
    .join(" ");
  return { ui, effects: text === "" ? [] : [{ kind: "copy", text }] };
}

/** Actions that only change what is displayed. */
function navigate(ui: UiState, action: Action, model: Model): UiState {
  switch (action) {
    case "spec":
      return openSpec(ui, model);
    case "node-log":
      return openNodeLog(ui, model);
    case "next-view":
      return elsewhere(ui, TABS[TABS.indexOf(activeTab(ui)) + 1] ?? "cluster");
    case "pane":
      return panePosition(ui, ui.size) === null
        ? warned(ui, PANE_NEEDS)
        : { ...ui, hasPane: !ui.hasPane };
    case "open":
      return open(ui, model);
    case "flow":
      return openSelectedFlow(ui, model);
    case "back":
      return back(ui);
    case "filter":
      return { ...ui, draft: ui.filterText };
    case "search":
      return { ...ui, draft: "" };
    case "log":
      return showLog(ui, model);
    case "wrap":
      return { ...ui, logWraps: !ui.logWraps };
    case "times":
      return { ...ui, showsLogTimes: !ui.showsLogTimes };
    case "earlier-attempt":
      return showAttempt(ui, -1, model);
    case "later-attempt":
      return showAttempt(ui, 1, model);
    case "mouse": {
      const text = ui.hasMouse ? "mouse off: the terminal selects text" : "mouse on";
      return { ...ui, hasMouse: !ui.hasMouse, message: { text, tone: "plain" } };
    }
    case "older-match":
      return show(ui, "older");
    case "newer-match":
      return show(ui, "newer");
    case "mark":
      return mark(ui, model);
    case "mark-all":
      return markAll(ui, model);
    case "sort":
      return sorted(ui, nextSort(activeSort(ui)));
    case "reverse":
      return sorted(ui, { ...activeSort(ui), isReversed: !activeSort(ui).isReversed });
    case "help":
      return { ...ui, help: true };
    default:
      if (TEXT_VIEWS.includes(ui.view)) return scrollText(ui, action, model);
      return ui.view === "job" ? scrollLog(ui, action, model) : move(ui, action, model);
  }
}

/** On the job screen, toggles full-screen output. */
function showLog(ui: UiState, model: Model): UiState {
  if (ui.view === "job") return { ...ui, isLogAlone: !ui.isLogAlone };
  const selected = ui.view === "runs" ? null : selectedJob(ui, model);
  const jobId = selected ?? causeId(ui, model);
  if (!jobId) return ui.view === "runs" ? { ...open(ui, model), isLogAlone: true } : ui;
  return { ...openJob(ui, model, jobId), isLogAlone: true };
}

/** Switches to a top-level view and clears the navigation history. Marks would be invisible there. */
const elsewhere = (ui: UiState, view: Tab): UiState => ({
  ...toList(ui, view),
  message: null,
  textScroll: 0,
  marked: new Set(),
  arrayId: "",
  flowId: "",
});

const sorted = (ui: UiState, sort: JobSort): UiState =>
  ui.view === "array" ? { ...ui, elementSort: sort } : { ...ui, sort };

function nextSort({ by }: JobSort): JobSort {
  const at = SORT_KEYS.indexOf(by) + 1;
  return { by: SORT_KEYS[at % SORT_KEYS.length] ?? "submitted", isReversed: false };
}

const JOB_DIALOGS: Partial<Record<Action, typeof cancelDialog>> = {
  "cancel-job": cancelDialog,
  drop: dropDialog,
  approve: (jobs) => approvalDialog("approve", jobs),
  reject: (jobs) => approvalDialog("reject", jobs),
};

function act(ui: UiState, action: Action, model: Model): Pressed {
  if (ui.isReadOnly)
    return only(warned(ui, "read-only: start nl top without --read-only to make changes"));
  const text = whyActionsWait(model);
  if (text !== "") return only({ ...ui, message: { text, tone: "warn", isOfWaiting: true } });
  if (action === "rerun") return repair(ui, model);
  const jobDialog = JOB_DIALOGS[action];
  if (jobDialog !== undefined) return only(withDialog(ui, jobDialog(actedOn(ui, model))));
  if (action === "hold" || action === "release") return keep(ui, action, model);
  if (action === "shell") return openShell(ui, model);
  if (action === "run-schedule") return only(withDialog(ui, runDialog(chosenSchedule(ui))));
  if (action === "pause-schedule") return { ui, effects: pauseEffects(ui) };
  if (action === "pause-cluster") return only(withDialog(ui, pauseDialog(model)));
  return actOnNode(ui, action, model);
}

function actOnNode(ui: UiState, action: Action, model: Model): Pressed {
  const nodeId = selectedNode(ui, model);
  if (nodeId === null) return only(ui);
  // The action moves the node in the list, and the cursor follows it.
  if (action === "undrain")
    return { ui: { ...ui, nodeId }, effects: [{ kind: "undrain", nodeId }] };
  const dialog =
    action === "drain"
      ? drainDialog({ nodes: nodeId, deadline: "", reason: "" }, model)
      : transferDialog(nodeId, model);
  return only(withDialog({ ...ui, nodeId }, dialog));
}

function repair(ui: UiState, model: Model): Pressed {
  if (ui.view === "flows") return resumeFlow(ui);
  const failed = ui.view === "runs" ? findJob(ui, model, jobToRepair(ui, model) ?? "") : undefined;
  if (ui.view === "runs" && failed === undefined) {
    return only(warned(ui, "no failed run to rerun; open a run to repeat it"));
  }
  const jobs = failed ? [failed] : actedOn(ui, model);
  const [first] = jobs;
  if (first === undefined) return only(ui);
  const jobIds = jobs.map(({ id }) => id);
  const isScheduled = jobs.some(({ scheduledAt }) => scheduledAt !== undefined);
  return {
    ui: withDialog(ui, awaitedDialog(jobIds)),
    effects: [{ kind: "plan-rerun", jobIds, title: jobTitle(first), isScheduled }],
  };
}

function resumeFlow(ui: UiState): Pressed {
  const flow = selectedFlow(ui);
  const dialog = resumeFlowDialog(flow);
  if (flow?.scheduledAt === undefined || !dialog || typeof dialog === "string")
    return only(withDialog(ui, dialog));
  return { ui: withDialog(ui, whileChecking(dialog)), effects: [{ kind: "check-run", dialog }] };
}

function openShell(ui: UiState, model: Model): Pressed {
  const [job, ...others] = actedOn(ui, model);
  if (job?.state !== "running" || others.length > 0) {
    return only(warned(ui, "select one running job to open a shell"));
  }
  return { ui, effects: [{ kind: "shell", jobId: job.id }] };
}

/** Hold and release are easily undone, so they need no confirmation. */
function keep(ui: UiState, kind: "hold" | "release", model: Model): Pressed {
  const jobs = actedOn(ui, model).filter(({ state }) => state === "pending");
  if (jobs.length === 0) return only(warned(ui, "only pending jobs can be held or released"));
  const jobIds = jobs.map(({ id }) => id);
  return { ui: { ...ui, marked: new Set() }, effects: [{ kind, jobIds }] };
}

const warned = (ui: UiState, text: string): UiState => ({ ...ui, message: { text, tone: "warn" } });

/** Opens the dialog, or shows the message that explains why there is none. */
const withDialog = (ui: UiState, dialog: Dialog | string | null): UiState =>
  typeof dialog === "string" ? warned(ui, dialog) : { ...ui, dialog };

function pressInDialog(ui: UiState, dialog: Dialog, key: string): Pressed {
  const closed = { ...ui, dialog: null };
  // The action consumes the marks.
  const { effect } = dialog;
  const taken = effect
    ? { ui: { ...closed, marked: new Set<string>() }, effects: [effect] }
    : only(ui);
  switch (key) {
    case "escape":
    case "n":
    case "q":
      return only(closed);
    case "c": {
      const { alternative, cli, warnings = [] } = dialog;
      if (alternative === undefined) return only(ui);
      return only({
        ...ui,
        dialog: { ...dialog, ...alternative, alternative: { cli, effect, warnings } },
      });
    }
    case "o":
      return only({ ...ui, dialog: otherScope(dialog) });
    case "y":
      return taken;
    case "return":
      return dialog.focus === "yes" ? taken : only(closed);
    case "tab":
    case "left":
    case "right":
      return only({
        ...ui,
        dialog: { ...dialog, focus: dialog.focus === "no" ? "yes" : "no" },
      });
    default:
      return only(ui);
  }
}

const otherScope = ({ other, ...dialog }: Dialog): Dialog =>
  other === undefined ? dialog : { ...other, focus: dialog.focus, other: dialog };

const only = (ui: UiState): Pressed => ({ ui, effects: [] });
