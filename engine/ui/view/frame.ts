import type { ClusterStatus, Job } from "../../client/client.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { formatDuration } from "../../lib/time/format-duration.ts";
import { awaitsApproval } from "../../model/jobs/approval.ts";
import { withoutHints } from "../../model/node/node-warnings.ts";
import { pauseText } from "../../model/notes/pause-text.ts";
import { jobToRepair } from "./failed-job.ts";
import { fit, formatCount } from "./format.ts";
import { wholeJobs } from "./job-counts.ts";
import { BINDINGS, type Binding, keyName } from "./keymap.ts";
import {
  bold,
  cutLine,
  EMPTY_LINE,
  type Line,
  plainLine,
  rule,
  type Size,
  type Span,
  span,
  spread,
} from "./line.ts";
import { filterOf } from "./lists/list-filters.ts";
import { foldLines } from "./logs/fold-lines.ts";
import { type Model, whyActionsWait } from "./model.ts";
import { isOffered } from "./offered-keys.ts";
import { hasPeers, isSingleServer } from "./peer-rows.ts";
import { chosenSchedule } from "./schedule-selection.ts";
import { alertText, scheduleStateText } from "./schedule-text.ts";
import { arrayScreen } from "./screens/array-screen.ts";
import { clusterScreen } from "./screens/cluster-screen.ts";
import { deadLetterScreen } from "./screens/dead-letter-screen.ts";
import { dialogScreen } from "./screens/dialog-screen.ts";
import { flowScreen } from "./screens/flow-screen.ts";
import { flowsScreen } from "./screens/flows-screen.ts";
import { helpScreen } from "./screens/help-screen.ts";
import { detailedJob, jobScreen } from "./screens/job-screen.ts";
import { jobsScreen } from "./screens/jobs-screen.ts";
import { nodeScreen } from "./screens/node-screen.ts";
import { queueScreen } from "./screens/queue-screen.ts";
import { runsScreen } from "./screens/runs-screen.ts";
import { scheduleScreen } from "./screens/schedule-screen.ts";
import { withPane } from "./screens/side-pane.ts";
import { textScreen } from "./screens/text-screen.ts";
import { findJob, selectedJob, selectedProblem } from "./selection.ts";
import {
  activeTab,
  CHROME_ROWS,
  FIRST_PAGE,
  TABS,
  type Tab,
  TEXT_VIEWS,
  type UiState,
} from "./ui-state.ts";
import { jobUsageText } from "./usage/usage-lines.ts";
import { waitReason } from "./wait-reasons.ts";

export type Scene = {
  readonly model: Model;
  readonly ui: UiState;
  readonly size: Size;
  /** Unix milliseconds. */
  readonly now: number;
};

const COLUMNS_MIN = 60;
const ROWS_MIN = 16;
const MESSAGE_ROWS_MAX = 4;

/** The whole screen: exactly `size.rows` lines of at most `size.columns` cells. */
export function frame(scene: Scene): readonly Line[] {
  const { columns, rows } = scene.size;
  if (columns < COLUMNS_MIN || rows < ROWS_MIN) return tooSmall(scene.size);
  const body = screenBody(scene, rows - CHROME_ROWS).slice(0, rows - CHROME_ROWS);
  const blank = Array.from({ length: rows - CHROME_ROWS - body.length }, () => EMPTY_LINE);
  const message = messageLines(scene);
  const isStale = scene.model.connection.kind === "reconnecting";
  const lines = [
    header(scene),
    tabs(scene),
    isStale ? plainLine("~".repeat(columns), "muted") : summaryRule(scene),
    ...[...body, ...blank].slice(0, rows - CHROME_ROWS + 1 - message.length),
    ...message,
    footer(scene),
  ];
  return lines.map((line) => cutLine(line.map(printable), columns));
}

/** Sanitises any text that a screen failed to clean. A tab would occupy more than one cell. */
const printable = (part: Span): Span => ({
  ...part,
  text: cleanLine(part.text).replaceAll("\t", " "),
});

function screenBody(scene: Scene, rows: number): readonly Line[] {
  if (scene.ui.help) return helpScreen(scene.ui);
  if (scene.ui.dialog !== null) return dialogScreen(scene.ui.dialog, scene.size.columns, rows);
  const list = (screen: (scene: Scene, rows: number) => readonly Line[]) =>
    withPane(scene, rows, screen);
  switch (scene.ui.view) {
    case "problems":
    case "cluster":
    case "activity":
      return clusterScreen(scene, rows);
    case "jobs":
      return list(jobsScreen);
    case "node":
      return list(nodeScreen);
    case "job":
      return jobScreen(scene, rows);
    case "array":
      return list(arrayScreen);
    case "flow":
      return list(flowScreen);
    case "flows":
      return flowsScreen(scene, rows);
    case "queue":
      return list(queueScreen);
    case "dead-letters":
      return list(deadLetterScreen);
    case "schedules":
      return scheduleScreen(scene, rows);
    case "runs":
      return runsScreen(scene, rows);
    case "events":
    case "spec":
    case "node-log":
      return textScreen(scene, rows);
    default:
      return scene.ui.view satisfies never;
  }
}

function header({ model, ui, size, now }: Scene): Line {
  const { status } = model;
  const name = model.clusterName === "" ? "…" : model.clusterName;
  const left: Line = [
    bold(` nl ${name}`),
    span(ui.isReadOnly ? " read-only   " : "   ", "muted"),
    ...(status === null || isSingleServer(status) ? [] : leaderSpans(status.leaderId)),
    span(
      status && hasPeers(status)
        ? `   term ${status.term}   commit ${formatCount(status.commitIndex)}`
        : "",
    ),
  ];
  return spread(left, [connectionSpan(model, now), span(" ")], size.columns);
}

const leaderSpans = (leaderId: string): Line =>
  leaderId === "" ? [span("✗ no leader", "error")] : [span(`▲ leader ${leaderId}`, "accent")];

function connectionSpan(model: Model, now: number) {
  const { connection } = model;
  switch (connection.kind) {
    case "connecting":
      return span(`◌ connecting ${connection.address}`, "warn");
    case "loading":
      return span(
        loadingWords(model.jobs.size - model.unconfirmedJobs.size, connection.total),
        "warn",
      );
    case "attached":
      return attachedSpan(model, connection, now);
    case "reconnecting":
      return span(
        `◌ reconnecting ${seconds(now - connection.since)} retry ${connection.tries}`,
        "error",
      );
    case "refused":
      return span("✗ rejected", "error");
    default:
      return connection satisfies never;
  }
}

/** The total is unknown until the first jobs arrive. */
const loadingWords = (known: number, total: number): string =>
  total === 0 ? "◌ loading" : `◌ loading ${formatCount(known)} of ${formatCount(total)}`;

const SILENT_MILLIS = 3_000;

function attachedSpan(
  model: Model,
  connection: Extract<Model["connection"], { kind: "attached" }>,
  now: number,
) {
  const silence = now - model.updatedAt;
  if (silence > SILENT_MILLIS)
    return span(`◍ ${connection.nodeId} no reply ${seconds(silence)}`, "warn");
  const trip = connection.roundTripMillis;
  const millis = trip === null ? "" : `  ${Math.max(1, Math.round(trip))}ms`;
  return span(`● live via ${connection.nodeId}${millis}`, "live");
}

const seconds = (millis: number): string => `${(Math.max(0, millis) / 1000).toFixed(1)}s`;

const TAB_TITLES: Readonly<Record<Tab, string>> = {
  cluster: "Cluster",
  jobs: "Jobs",
  schedules: "Schedules",
  flows: "Flows",
  queue: "Queue",
  "dead-letters": "Dead letters",
  events: "Events",
};
const SHORT_TITLES: typeof TAB_TITLES = {
  ...TAB_TITLES,
  schedules: "Sched",
  "dead-letters": "DLQ",
};
const FULL_TITLES_FROM = 77;

function tabs({ ui, size }: Scene): Line {
  const [names, gap] = size.columns < FULL_TITLES_FROM ? [SHORT_TITLES, ""] : [TAB_TITLES, " "];
  const titles = TABS.map((tab, at) => {
    const title = names[tab];
    const part =
      tab === activeTab(ui)
        ? bold(`${gap === "" ? " " : ""}[${at + 1} ${title}]`)
        : span(` ${at + 1} ${title}${gap}`);
    return { ...part, click: { id: "", list: tab } };
  });
  return [span(gap), ...titles, { ...span(""), click: null }];
}

const RULE_MARGIN = 12;
const PAUSE_WIDTH_MIN = 16;

function summaryRule({ model, ui, size, now }: Scene): Line {
  const words = filterWords(ui);
  const filter = words === "" ? [] : [span(words, "accent")];
  const load = model.status === null ? "" : loadWords(model.status, model);
  const width = size.columns - RULE_MARGIN - load.length;
  const pause = model.status?.pause;
  if (pause !== undefined) {
    const text = fit(
      `${pauseText(pause, now)} `,
      Math.max(width - words.length, PAUSE_WIDTH_MIN),
    ).trimEnd();
    filter.unshift(bold(filter.length === 0 ? text : `${text}  `, "warn"));
  }
  return rule(
    size.columns,
    filter.length > 0 ? filter : nextRunLine(model, { now, width }),
    load === "" ? [] : [span(load)],
  );
}

/** The first page has two lists, each with its own filter. */
function filterWords(ui: UiState): string {
  const lists = FIRST_PAGE.includes(ui.view)
    ? { "node filter": filterOf(ui, "cluster"), "job filter": filterOf(ui, "activity") }
    : { filter: ui };
  return Object.entries(lists)
    .flatMap(([label, { filterText }]) => (filterText === "" ? [] : `${label} ${filterText}`))
    .join("  ");
}

function nextRunLine({ status }: Model, { now, width }: { now: number; width: number }): Line {
  if (status?.nextRun === undefined) return [];
  const { schedule, at } = status.nextRun;
  const time = ` in ${formatDuration(Math.max(0, at - now))}`;
  return [span(fit(`next run ${schedule}`, width - time.length).trimEnd() + time)];
}

/** An array counts as one job; its running elements are counted separately. Without any, it waits. */
function loadWords(status: ClusterStatus, model: Model): string {
  const jobs = wholeJobs(status);
  if (jobs === null) return "";
  const running = (status.elements?.running ?? 0) + (status.elements?.assigned ?? 0);
  const elements = running === 0 ? "" : ` (+${formatCount(running)} array)`;
  const isActiveArray = (job: Job): boolean =>
    job.state === "running" && job.elements !== undefined;
  const idle =
    running > 0 ? 0 : Math.min(jobs.running, [...model.jobs.values()].filter(isActiveArray).length);
  const queue = formatCount(jobs.pending + jobs.assigned + idle);
  return `running ${formatCount(jobs.running - idle)}${elements}  queued ${queue}`;
}

/** The outcome of an action can end with what matters most, so it may cover the last rows of a list. */
function messageLines(scene: Scene): readonly Line[] {
  const { message, draft, dialog } = scene.ui;
  if (message === null || message.isOfWaiting || draft !== null || dialog !== null)
    return [messageLine(scene)];
  const rows = foldLines([` ${message.text}`], scene.size.columns);
  const last = rows.slice(MESSAGE_ROWS_MAX - 1).join("");
  return [...rows.slice(0, MESSAGE_ROWS_MAX - 1), ...(last === "" ? [] : [last])].map((row) =>
    plainLine(row, message.tone),
  );
}

function messageLine({ model, ui }: Scene): Line {
  if (ui.draft !== null)
    return [span(" /"), bold(ui.draft), span("▏", "accent"), ...filterHint(ui)];
  const isPast = ui.message?.isOfWaiting === true && whyActionsWait(model) === "";
  if (ui.message !== null && !isPast) return plainLine(` ${ui.message.text}`, ui.message.tone);
  const { connection } = model;
  if (connection.kind === "reconnecting") {
    return plainLine(
      ` disconnected: ${connection.reason}. Data is stale; trying other nodes`,
      "warn",
    );
  }
  if (connection.kind === "refused") return plainLine(` ${connection.message}`, "error");
  return noteLine(model, ui);
}

/** The most important fact about the selection or the cluster. */
function noteLine(model: Model, ui: UiState): Line {
  const why = whySelected(model, ui);
  if (why !== "") return plainLine(` ${why}`, "muted");
  const { nodeId = "", warnings = [], alerts: [alert] = [] } = model.status ?? {};
  const [warning] = withoutHints(warnings);
  if (warning !== undefined) return plainLine(` ! ${nodeId}: ${warning}`, "warn");
  // The first page lists alerts itself.
  const isListed = FIRST_PAGE.includes(ui.view) && Boolean(model.polled.attention);
  if (alert !== undefined && !isListed) return plainLine(` ! ${alertText(alert)}`, "warn");
  const job = jobAtCursor(model, ui);
  const usage = job === undefined ? "" : jobUsageText(job, model.polled.usage);
  return usage === "" ? EMPTY_LINE : plainLine(` ${usage}`, "muted");
}

function jobAtCursor(model: Model, ui: UiState): Job | undefined {
  if (["problems", "cluster", "job", "flows", "schedules", "runs", ...TEXT_VIEWS].includes(ui.view))
    return undefined;
  return findJob(ui, model, selectedJob(ui, model) ?? "");
}

/** The selected job's reason. A narrow table has no column for it, and a wide one truncates it. */
function whySelected(model: Model, ui: UiState): string {
  if (ui.view === "schedules") {
    const schedule = chosenSchedule(ui);
    const [alert] = schedule?.alerts ?? [];
    if (alert !== undefined) return alertText(alert);
    return schedule?.stateReason ? scheduleStateText(schedule) : "";
  }
  const problem = ui.view === "problems" ? selectedProblem(ui, model) : undefined;
  if (problem !== undefined)
    return problem.alerts[0] ?? (problem.job ? waitReason(problem.job, model) : "");
  const job = jobAtCursor(model, ui);
  return job === undefined ? "" : waitReason(job, model);
}

function filterHint(ui: UiState): Line {
  if (ui.message !== null) return [span(`   ${ui.message.text}`, ui.message.tone)];
  if (ui.view === "job") return [span("   text to find; ↵ search, esc cancel", "muted")];
  if (ui.view === "cluster")
    return [span("   a node's name, role, status or label; ↵ apply", "muted")];
  return [span("   state: node: name: owner: label: text !text; ↵ apply", "muted")];
}

/** The view's shortcuts, dropped from the right on narrow screens. Help and the way out always remain. */
function footer({ ui, size, model }: Scene): Line {
  if (ui.dialog?.fields !== undefined) {
    const isTyping = ui.dialog.focus !== "no" && ui.dialog.focus !== "yes";
    const keys = isTyping ? "↵ done  esc cancel" : "←→ select  ↵ confirm  y yes  n no";
    return plainLine(` ↑↓ edit a field  ${keys}`, "muted");
  }
  if (ui.dialog !== null) return plainLine(" ←→ select  ↵ confirm  y yes  n no", "muted");
  const own = BINDINGS.filter(({ views }) => views.includes(ui.view));
  const decisions = own.filter(({ action }) => action === "approve" || action === "reject");
  const hasJob =
    ["problems", "runs"].includes(ui.view) || own.some(({ action }) => action === "copy");
  const job = hasJob ? detailedJob(ui, model, jobToRepair(ui, model) ?? "") : undefined;
  const visible = [
    ...(job && awaitsApproval(job) ? decisions : []),
    ...own.filter((one) => one.footer),
  ].filter(({ action }) => isOffered({ ui, model }, action, job));
  return shortcutLine(visible, size.columns);
}

function shortcutLine(bindings: readonly Binding[], columns: number): Line {
  const text = (some: readonly Binding[]): string =>
    some.map(({ keys, label }) => `${keyName(keys[0] ?? "")} ${label}`).join("  ");
  const stays = ({ action }: Binding): boolean => ["back", "help", "quit"].includes(action);
  const right = `  ${text(bindings.filter(stays))} `;
  const others = bindings.filter((one) => !stays(one));
  while (others.length > 0 && text(others).length + right.length >= columns) others.pop();
  return spread(plainLine(` ${text(others)}`, "muted"), plainLine(right, "muted"), columns);
}

function tooSmall({ columns, rows }: Size): readonly Line[] {
  const text = `nl top needs ${COLUMNS_MIN}x${ROWS_MIN}, found ${columns}x${rows}`;
  const lines = [plainLine(text.slice(0, Math.max(0, columns)))];
  return [...lines, ...Array.from({ length: Math.max(0, rows - 1) }, () => EMPTY_LINE)];
}
