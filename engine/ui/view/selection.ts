import type { FlowInfo, Job, QueuedJob } from "../../client/client.ts";
import { cachedAttention } from "./attention.ts";
import {
  ACTIVE_FIRST,
  isGroupedByRun,
  type JobSort,
  jobMatches,
  jobRows,
  NEWEST_FIRST,
} from "./job-order.ts";
import { hasFailed } from "./job-rows.ts";
import { type Action, actionForKey } from "./keymap.ts";
import { searchResult } from "./lists/job-search.ts";
import { filterOf, isAboveJobs, NO_FILTER, toList } from "./lists/list-filters.ts";
import { flowMatches, nodeMatches, queuedMatches } from "./lists/row-filters.ts";
import type { Model } from "./model.ts";
import { type PeerRow, peerRows } from "./peer-rows.ts";
import { type Problem, problemKey } from "./problems.ts";
import {
  chosenSchedule,
  listedRuns,
  listedSchedules,
  nameOfSchedule,
  runKey,
  selectedRun,
} from "./schedule-selection.ts";
import { paneRowsBelow } from "./screens/pane-layout.ts";
import {
  CHROME_ROWS,
  FIRST_PAGE,
  followedJob,
  type OpenFlow,
  type UiState,
  type View,
} from "./ui-state.ts";

/** Rows excluded from a page step: the header, the footer and one row of overlap. */
const AROUND_ROWS = 3;

/** The view's jobs, in display order. */
export function listedJobs(ui: UiState, model: Model): readonly Job[] {
  const sort = activeSort(ui);
  const { filter } = isAboveJobs(ui) ? filterOf(ui, "activity") : ui;
  const wanted = { filter, sort, found: searchResult(ui)?.rows };
  switch (ui.view) {
    case "flow":
      return (
        openFlow(ui)?.steps.flatMap(({ job }) => (job && jobMatches(job, filter) ? job : [])) ?? []
      );
    case "dead-letters":
      return ui.deadLetters?.rows.filter((job) => jobMatches(job, filter)) ?? [];
    case "array":
      return model.elements === null ? [] : jobRows(model.elements, wanted);
    case "node":
      return jobRows(model, { ...wanted, nodeId: ui.nodeId });
    default:
      return jobRows(model, { ...wanted, byRun: isGrouped(ui) });
  }
}

export const listedNodes = (ui: UiState, model: Model): readonly PeerRow[] =>
  peerRows(model).filter((row) => nodeMatches(filterOf(ui, "cluster").filter, row));

export const listedQueue = ({ queue, filter }: UiState, model: Model): readonly QueuedJob[] =>
  queue?.rows.filter((row) => queuedMatches(filter, row, model)) ?? [];

/** Other lists are too short for headings, and name the run in each row. */
export const isGrouped = ({ view, sort }: UiState): boolean =>
  view === "jobs" && isGroupedByRun(sort);

export function activeSort({ view, sort, elementSort }: UiState): JobSort {
  if (FIRST_PAGE.includes(view)) return ACTIVE_FIRST;
  if (view === "dead-letters") return NEWEST_FIRST;
  return view === "array" ? elementSort : sort;
}

/** The rows that the job cursor moves over. */
export const jobChoices = (ui: UiState, model: Model): readonly { readonly id: string }[] =>
  ui.view === "queue" ? listedQueue(ui, model) : listedJobs(ui, model);

/** Running flows first; the server lists the newest first. */
export const listedFlows = ({ flows, filter }: UiState): readonly FlowInfo[] =>
  [
    ...(flows ?? []).filter(({ state }) => state === "running"),
    ...(flows ?? []).filter(({ state }) => state !== "running"),
  ].filter((flow) => flowMatches(filter, flow));

export const selectedFlow = (ui: UiState): FlowInfo | undefined =>
  listedFlows(ui).find(({ id }) => id === ui.selectedFlowId) ?? listedFlows(ui)[0];

const openFlow = ({ flow, flowId }: UiState): OpenFlow | null =>
  flow?.info.id === flowId ? flow : null;

/** Finds a displayed job. The main table omits array elements and older finished jobs. */
export const findJob = (ui: UiState, model: Model, id: string): Job | undefined =>
  model.jobs.get(id) ??
  model.elements?.jobs.get(id) ??
  openFlow(ui)?.steps.find(({ job }) => job?.id === id)?.job ??
  ui.deadLetters?.rows.find((job) => job.id === id) ??
  cachedAttention(model).failures.get(id) ??
  (ui.detail?.id === id && id === followedJob(ui) ? ui.detail : undefined) ??
  [searchResult(ui), ...Object.values(ui.found)]
    .flatMap((one) => one?.rows ?? [])
    .find((job) => job.id === id) ??
  (ui.detail?.id === id ? ui.detail : undefined);

export function selectedJob(ui: UiState, model: Model): string | null {
  if (ui.view === "job" || ui.view === "spec") return ui.jobId;
  if (ui.view === "problems") return selectedProblem(ui, model)?.job?.id ?? null;
  const rows = jobChoices(ui, model);
  if (ui.view === "cluster") return rows[0]?.id ?? null;
  const failed = ui.view === "flow" ? listedJobs(ui, model).find(hasFailed) : undefined;
  const chosen = rows.find(({ id }) => id === ui.jobId) ?? failed ?? rows[0];
  return chosen?.id ?? null;
}

export function selectedProblem(ui: UiState, model: Model): Problem | undefined {
  const { problems } = cachedAttention(model);
  return problems.find((problem) => problemKey(problem) === ui.problemKey) ?? problems[0];
}

/** The cursor cannot stay in the list of problems once that is empty. */
export const withValidList = (ui: UiState, model: Model): UiState =>
  ui.view === "problems" && selectedProblem(ui, model) === undefined ? toList(ui, "cluster") : ui;

export function selectedNode(ui: UiState, model: Model): string | null {
  if (ui.view === "node") return ui.nodeId;
  const rows = listedNodes(ui, model);
  const chosen = rows.find(({ id }) => id === ui.nodeId) ?? rows[0];
  return chosen?.id ?? null;
}

/** Moves the selection. On the first page it continues from one list to the next. */
export function move(ui: UiState, action: Action, model: Model): UiState {
  const { ids, field } = currentChoice(ui, model);
  const selected = field === "jobId" ? (selectedJob(ui, model) ?? "") : ui[field];
  const at = Math.max(0, ids.indexOf(selected));
  if (FIRST_PAGE.includes(ui.view)) {
    if (action === "up" && at === 0) return toListAbove(ui, model);
    if (action === "down" && at >= ids.length - 1) return toListBelow(ui, model);
  }
  const page = ui.size.rows - CHROME_ROWS - AROUND_ROWS - paneRowsBelow(ui, ui.size);
  const to = ids[positionAfter(at, action, { length: ids.length, page })];
  return to === undefined ? ui : { ...ui, [field]: to };
}

function toListAbove(ui: UiState, model: Model): UiState {
  if (ui.view === "activity") return { ...toList(ui, "cluster"), marked: new Set() };
  const last = ui.view === "cluster" ? cachedAttention(model).problems.at(-1) : undefined;
  return last === undefined ? ui : { ...toList(ui, "problems"), problemKey: problemKey(last) };
}

function toListBelow(ui: UiState, model: Model): UiState {
  if (ui.view === "problems") return { ...toList(ui, "cluster"), nodeId: "" };
  if (ui.view === "activity") return ui;
  const jobId = selectedJob(ui, model);
  // A filter that hides every job can be cleared only in its list.
  const isEmpty = jobId === null && filterOf(ui, "activity").filterText === "";
  return isEmpty ? ui : { ...toList(ui, "activity"), jobId: jobId ?? "" };
}

type Choice = {
  readonly ids: readonly string[];
  /** The UI state field that stores the selection. */
  readonly field:
    | "problemKey"
    | "nodeId"
    | "jobId"
    | "scheduleName"
    | "selectedFlowId"
    | "selectedRunKey";
};

export function currentChoice(ui: UiState, model: Model): Choice {
  switch (ui.view) {
    case "problems":
      return { ids: cachedAttention(model).problems.map(problemKey), field: "problemKey" };
    case "cluster":
      return { ids: listedNodes(ui, model).map(({ id }) => id), field: "nodeId" };
    case "schedules":
      return { ids: listedSchedules(ui).map(nameOfSchedule), field: "scheduleName" };
    case "runs":
      return { ids: (listedRuns(ui) ?? []).map(runKey), field: "selectedRunKey" };
    case "flows":
      return { ids: listedFlows(ui).map(({ id }) => id), field: "selectedFlowId" };
    default:
      return { ids: jobChoices(ui, model).map(({ id }) => id), field: "jobId" };
  }
}

type Extent = { readonly length: number; readonly page: number };

/** The list index after a navigation key. */
export function positionAfter(at: number, action: Action, { length, page }: Extent): number {
  const steps: Partial<Record<Action, number>> = {
    up: -1,
    down: 1,
    first: -length,
    last: length,
    "page-up": -page,
    "page-down": page,
  };
  return Math.max(0, Math.min(length - 1, at + (steps[action] ?? 0)));
}

/** Toggles the mark on the selected job and moves to the next row. */
export function mark(ui: UiState, model: Model): UiState {
  const jobId = selectedJob(ui, model);
  if (jobId === null) return ui;
  const marked = new Set(ui.marked);
  if (!marked.delete(jobId)) marked.add(jobId);
  return move({ ...ui, jobId, marked }, "down", model);
}

/** Marks all listed jobs, or clears the marks if all are already marked. */
export function markAll(ui: UiState, model: Model): UiState {
  const ids = listedJobs(ui, model).map(({ id }) => id);
  const isAll = ids.every((id) => ui.marked.has(id));
  return { ...ui, marked: new Set(isAll ? [] : ids) };
}

/** The targets of an action: the marked jobs that still exist, or else the selected job. */
export function actedOn(ui: UiState, model: Model): readonly Job[] {
  const selected = selectedJob(ui, model);
  const isMany = ui.view !== "job" && ui.marked.size > 0;
  const ids = isMany ? [...ui.marked] : selected === null ? [] : [selected];
  return ids.flatMap((id) => findJob(ui, model, id) ?? []);
}

/** Opens the screen of the selected item. */
export function open(ui: UiState, model: Model): UiState {
  if (ui.view === "cluster") {
    const nodeId = selectedNode(ui, model);
    if (nodeId === null) return ui;
    return { ...enter(ui, "node"), nodeId, jobId: "" };
  }
  if (ui.view === "flows") {
    const flowId = selectedFlow(ui)?.id;
    if (flowId === undefined) return ui;
    return { ...enter(ui, "flow"), flowId, selectedFlowId: flowId };
  }
  const problem = ui.view === "problems" ? selectedProblem(ui, model) : undefined;
  if (problem?.kind === "schedule") {
    return { ...enter(ui, "runs"), scheduleName: problem.name, selectedRunKey: "" };
  }
  if (ui.view === "schedules") return openSchedule(ui);
  if (ui.view === "runs") return openRun(ui, model);
  const jobId = selectedJob(ui, model);
  return jobId === null || ui.view === "job" ? ui : openJob(ui, model, jobId);
}

export function openJob(ui: UiState, model: Model, jobId: string): UiState {
  if (findJob(ui, model, jobId)?.elements !== undefined) {
    return { ...enter(ui, "array", jobId), arrayId: jobId, jobId: "", marked: new Set() };
  }
  return {
    ...enter(ui, "job", jobId),
    logScroll: 0,
    logAttempt: 0,
    search: null,
    isLogAlone: false,
  };
}

function openSchedule(ui: UiState): UiState {
  const schedule = chosenSchedule(ui);
  if (schedule === undefined) return ui;
  const scheduleName = nameOfSchedule(schedule);
  return { ...enter(ui, "runs"), scheduleName, selectedRunKey: "" };
}

/** Opens the run's flow, on its failed step, or its only job. */
function openRun(before: UiState, model: Model): UiState {
  const run = selectedRun(before);
  const step = run?.steps.find(({ state }) => state === "failed") ?? run?.steps[0];
  if (run === undefined || step === undefined) {
    return { ...before, message: { text: "this run has no stored jobs", tone: "warn" } };
  }
  const ui = { ...before, selectedRunKey: runKey(run) };
  if (run.flowId === "") return openJob(ui, model, step.jobId);
  return { ...enter(ui, "flow"), flowId: run.flowId, jobId: step.jobId };
}

/** Opens the flow that the selected job belongs to. */
export function openSelectedFlow(ui: UiState, model: Model): UiState {
  const jobId = selectedJob(ui, model);
  if (jobId === null) return ui;
  const flowId = findJob(ui, model, jobId)?.flow ?? "";
  if (flowId === "") {
    return { ...ui, message: { text: "this job is not part of a flow", tone: "warn" } };
  }
  return { ...enter(ui, "flow", jobId), flowId, marked: new Set() };
}

export function openSpec(ui: UiState, model: Model): UiState {
  const jobId = selectedJob(ui, model);
  return jobId === null ? ui : enter(ui, "spec", jobId);
}

export function openNodeLog(ui: UiState, model: Model): UiState {
  const nodeId = selectedNode(ui, model);
  return nodeId === null ? ui : { ...enter(ui, "node-log"), nodeId };
}

const UNFILTERED = { ...NO_FILTER, textScroll: 0 } as const;

/** Opens a page without the filter that found it. Going back restores that, with the cursor on `jobId`. */
function enter(ui: UiState, page: View, jobId = ui.jobId): UiState {
  const { view, arrayId, flowId, filter, filterText } = ui;
  const trail = [...ui.trail, { view, jobId, arrayId, flowId, filter, filterText }];
  return { ...ui, ...UNFILTERED, view: page, jobId, trail };
}

/** Clears the marks, or else the filter, or else closes the view. Never quits. */
export function back(ui: UiState): UiState {
  const showsMarks = actionForKey(" ", ui.view) === "mark";
  if (ui.marked.size > 0 && showsMarks) return { ...ui, marked: new Set() };
  if (["problems", "activity"].includes(ui.view) && ui.filterText === "")
    return toList(ui, "cluster");
  const stop = ui.trail.at(-1);
  if (stop === undefined || ui.filterText !== "") return { ...ui, ...UNFILTERED };
  return { ...ui, ...stop, trail: ui.trail.slice(0, -1), logScroll: 0, search: null };
}
