import { useCallback, useEffect, useState, useSyncExternalStore } from "react";
import type { Job } from "../../client/client.ts";
import { EVERYTHING, parseFilter } from "../view/filter.ts";
import { type JobSort, jobRows, NEWEST_FIRST, type SortKey } from "../view/job-order.ts";
import { nameOf } from "../view/job-rows.ts";
import type { Action } from "../view/keymap.ts";
import type { Model } from "../view/model.ts";
import type { View } from "../view/ui-state.ts";
import { cancelJob } from "./actions.ts";
import { urlOf } from "./base-path.ts";
import type { Live } from "./live.ts";
import { FlowPage } from "./pages/flow-page.tsx";
import { FlowsPage } from "./pages/flows-page.tsx";
import { HelpPage } from "./pages/help-page.tsx";
import { JobPage } from "./pages/job-page.tsx";
import { JobsPage } from "./pages/jobs-page.tsx";
import { LockedPage } from "./pages/locked-page.tsx";
import { NodePage } from "./pages/node-page.tsx";
import { OverviewPage } from "./pages/overview-page.tsx";
import { SchedulePage } from "./pages/schedule-page.tsx";
import { SchedulesPage } from "./pages/schedules-page.tsx";
import { SubmitPage } from "./pages/submit-page.tsx";
import { TimelinePage } from "./pages/timeline-page.tsx";
import { Confirm, type Question } from "./parts/confirm.tsx";
import { Help } from "./parts/help.tsx";
import type { Sorting } from "./parts/job-table.tsx";
import { TopBar } from "./parts/top-bar.tsx";
import { go, type Route, useRoute } from "./route.ts";
import type { Samples } from "./samples.ts";
import { iconOf, titleOf } from "./title.ts";
import { toasts } from "./toasts.ts";
import { Usage, useLiveUsage } from "./usage.ts";
import { useKeys } from "./use-keys.ts";

type AppProps = { readonly live: Live; readonly samples: Samples };

const WITH_USAGE: readonly Route["view"][] = ["overview", "node", "jobs", "job"];
/** Pages that are opened from a list, to which the back key returns. */
const DETAILS: readonly Route["view"][] = ["job", "flow", "node", "schedule"];

export function App({ live, samples }: AppProps) {
  const version = useSyncExternalStore(live.subscribe, live.version);
  const place = useRoute();
  const [question, setQuestion] = useState<Question | null>(null);
  const [selected, setSelected] = useState("");
  const [sort, setSort] = useState(NEWEST_FIRST);
  const [isHelpOpen, setHelpOpen] = useState(false);
  const act = useCallback(
    (action: Action): boolean => {
      if (action === "help") setHelpOpen(true);
      else if (action === "up" || action === "down") {
        setSelected((before) =>
          nextJob(rowsOf(live, place, sort), before, action === "up" ? -1 : 1),
        );
      } else return actOn(action, { live, place, selected, onAsk: setQuestion });
      return true;
    },
    [live, place, selected, sort],
  );
  useKeys(VIEWS[place.view], act);
  const title = titleOf(place, live.model);
  useEffect(() => {
    document.title = title;
  }, [title]);
  const icon = iconOf(place, live.model);
  useEffect(() => {
    document.querySelector("link[rel=icon]")?.setAttribute("href", urlOf(`/assets/${icon}.svg`));
  }, [icon]);
  const now = Date.now();
  const usage = useLiveUsage(WITH_USAGE.includes(place.view) && !live.isLocked, now);
  if (live.isLocked) return <LockedPage />;
  const common = { model: live.model, now, onAsk: setQuestion };
  return (
    <Usage value={usage}>
      <a className="skip" href="#main">
        Skip to content
      </a>
      <TopBar model={live.model} place={place} now={now} onHelp={() => setHelpOpen(true)} />
      <main id="main">
        <Page
          common={common}
          place={place}
          samples={samples}
          version={version}
          selected={selected}
          sorting={{ sort, onSort: (by) => setSort((before) => sortedBy(by, before)) }}
        />
      </main>
      <Confirm question={question} onClose={() => setQuestion(null)} />
      {isHelpOpen ? <Help onClose={() => setHelpOpen(false)} /> : null}
      <ToastLine />
    </Usage>
  );
}

type PageProps = {
  readonly common: {
    readonly model: Model;
    readonly now: number;
    readonly onAsk: (question: Question) => void;
  };
  readonly place: Route;
  readonly samples: Samples;
  readonly version: number;
  readonly selected: string;
  readonly sorting: Sorting;
};

function Page({ common, place, samples, version, selected, sorting }: PageProps) {
  switch (place.view) {
    case "overview":
      return <OverviewPage {...common} samples={samples} version={version} />;
    case "node":
      return <NodePage {...common} id={place.id} />;
    case "jobs":
      return <JobsPage {...common} filter={place.filter} selected={selected} sorting={sorting} />;
    case "job":
      return <JobPage {...common} id={place.id} />;
    case "flows":
      return <FlowsPage {...common} filter={place.filter} />;
    case "flow":
      return <FlowPage {...common} id={place.id} step={place.step ?? ""} />;
    case "schedules":
      return <SchedulesPage {...common} />;
    case "schedule":
      return <SchedulePage name={place.name} now={common.now} />;
    case "timeline":
      return <TimelinePage query={place.query} now={common.now} />;
    case "submit":
      return <SubmitPage />;
    case "help":
      return <HelpPage topic={place.topic} />;
    default:
      return place satisfies never;
  }
}

function ToastLine() {
  const said = useSyncExternalStore(toasts.subscribe, toasts.now);
  return (
    <p className={said === null ? "said" : `said shown tone-${said.tone}`} role="status">
      {said?.text}
    </p>
  );
}

/** The submit form has only navigation shortcuts. */
const VIEWS: Readonly<Record<Route["view"], View>> = {
  overview: "cluster",
  node: "job",
  flows: "job",
  timeline: "job",
  schedule: "job",
  jobs: "jobs",
  job: "job",
  flow: "job",
  schedules: "job",
  submit: "job",
  help: "job",
};

/** Cycles through sorted, reversed and the default order. */
function sortedBy(by: SortKey, before: JobSort): JobSort {
  if (before.by !== by) return { by, isReversed: false };
  return before.isReversed ? NEWEST_FIRST : { by, isReversed: true };
}

function rowsOf(live: Live, place: Route, sort: JobSort): readonly Job[] {
  const parsed = place.view === "jobs" ? parseFilter(place.filter) : null;
  return jobRows(live.model, { filter: parsed?.ok ? parsed.value : EVERYTHING, sort });
}

function nextJob(rows: readonly Job[], before: string, step: number): string {
  const at = rows.findIndex(({ id }) => id === before);
  const next = at === -1 ? 0 : Math.min(rows.length - 1, Math.max(0, at + step));
  return rows[next]?.id ?? "";
}

type Scene = {
  readonly live: Live;
  readonly place: Route;
  readonly selected: string;
  readonly onAsk: (question: Question) => void;
};

/** Returns false if the key has no action here and is left to the browser. */
function actOn(action: Action, scene: Scene): boolean {
  const { live, place, selected } = scene;
  const job = live.model.jobs.get(place.view === "job" ? place.id : selected);
  switch (action) {
    case "view-cluster":
      return visit({ view: "overview" });
    case "view-jobs":
      return visit({ view: "jobs", filter: "" });
    case "view-flows":
      return visit({ view: "flows", filter: "" });
    case "view-schedules":
      return visit({ view: "schedules" });
    case "back":
      if (DETAILS.includes(place.view)) history.back();
      return DETAILS.includes(place.view);
    case "filter":
      if (place.view !== "jobs") go({ view: "jobs", filter: "" });
      requestAnimationFrame(typeToSearch);
      return true;
    case "search":
      typeToSearch();
      return true;
    default:
      return job !== undefined && actOnJob(action, job, scene);
  }
}

function actOnJob(action: Action, job: Job, { place, onAsk }: Scene): boolean {
  switch (action) {
    case "open":
      return place.view !== "jobs" || visit({ view: "job", id: job.id });
    case "flow":
      return job.flow !== "" && visit({ view: "flow", id: job.flow });
    case "cancel-job":
      if (job.finishedAt > 0) return false;
      onAsk(cancelJob(job.id, nameOf(job)));
      return true;
    default:
      return false;
  }
}

/** Focuses the page's only search field: the list filter or the output search. */
const typeToSearch = (): void => document.querySelector<HTMLElement>("search input")?.focus();

function visit(place: Route): true {
  go(place);
  return true;
}
