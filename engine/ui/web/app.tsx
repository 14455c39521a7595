import { useCallback, useEffect, useState, useSyncExternalStore } from "react";
import type { Job } from "../../client/client.ts";
import { parseFilter } from "../../model/jobs/job-filter.ts";
import type { Viewer } from "../../model/users/may-offer.ts";
import {
  isGroupedByRun,
  type JobSort,
  jobRows,
  NEWEST_FIRST,
  type SortKey,
} from "../view/job-order.ts";
import { jobTitle } from "../view/job-rows.ts";
import type { Action } from "../view/keymap.ts";
import type { Model } from "../view/model.ts";
import type { View } from "../view/ui-state.ts";
import { cancelJob } from "./actions.ts";
import { CurrentUser } from "./allowed.tsx";
import { withBasePath } from "./base-path.ts";
import type { Live } from "./live.ts";
import { ClusterPage } from "./pages/cluster-page.tsx";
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
import { Confirm, openQuestion } from "./parts/confirm.tsx";
import { Help } from "./parts/help.tsx";
import type { Sorting } from "./parts/job-table.tsx";
import { TopBar } from "./parts/top-bar.tsx";
import { go, type Route, useRoute } from "./route.ts";
import type { Samples } from "./samples.ts";
import { signOut } from "./sign-out.ts";
import { pageIcon, pageTitle } from "./title.ts";
import { toasts } from "./toasts.ts";
import { Usage, useLiveUsage } from "./usage.ts";
import { PAGE_KEYS, useKeys } from "./use-keys.ts";
import { every, useRequest } from "./use-request.ts";

type AppProps = { readonly live: Live; readonly samples: Samples };

const VIEWER_MILLIS = 60_000;
const WITH_USAGE: readonly Route["view"][] = ["overview", "cluster", "node", "jobs", "job"];
/** Pages that are opened from a list, to which the back key returns. */
const DETAILS: readonly Route["view"][] = ["job", "flow", "node", "schedule"];

export function App({ live, samples }: AppProps) {
  const version = useSyncExternalStore(live.subscribe, live.version);
  const route = useRoute();
  const [selected, setSelected] = useState("");
  const [sort, setSort] = useState(NEWEST_FIRST);
  const [isHelpOpen, setHelpOpen] = useState(false);
  const act = useCallback(
    (action: Action, key: string): boolean => {
      const page = PAGE_KEYS.find((one) => one.key === key);
      if (page !== undefined) return visit(page.route);
      if (action === "help") setHelpOpen(true);
      else if (action === "up" || action === "down") {
        // Elsewhere, the browser scrolls with these keys.
        if (route.view !== "jobs") return false;
        setSelected((before) =>
          nextJob(visibleJobs(live, route, sort), before, action === "up" ? -1 : 1),
        );
      } else return actOn(action, { live, route, selected });
      return true;
    },
    [live, route, selected, sort],
  );
  useKeys(keymapOf(route), act);
  useEffect(() => {
    if (route.view !== "overview") live.loadFinished();
  }, [live, route.view]);
  const title = pageTitle(route, live.model);
  useEffect(() => {
    document.title = title;
  }, [title]);
  const icon = pageIcon(route, live.model);
  useEffect(() => {
    document
      .querySelector("link[rel=icon]")
      ?.setAttribute("href", withBasePath(`/assets/${icon}.svg`));
  }, [icon]);
  const now = Date.now();
  const usage = useLiveUsage(WITH_USAGE.includes(route.view) && live.lock === null, now);
  const { value: viewer } = useRequest<Viewer>("/v1/whoami", every(VIEWER_MILLIS, now));
  if (live.lock !== null) return <LockedPage problem={live.lock} />;
  const common = { model: live.model, now };
  return (
    <Usage value={usage}>
      <CurrentUser value={viewer}>
        <a className="skip" href="#main">
          Skip to content
        </a>
        <TopBar
          model={live.model}
          route={route}
          now={now}
          onHelp={() => setHelpOpen(true)}
          onSignOut={() => void signOut(live)}
        />
        <main id="main">
          <Page
            common={common}
            route={route}
            samples={samples}
            version={version}
            selected={selected}
            sorting={{ sort, onSort: (by) => setSort((before) => sortedBy(by, before)) }}
          />
        </main>
        <Confirm />
        {isHelpOpen ? <Help onClose={() => setHelpOpen(false)} /> : null}
        <ToastLine />
      </CurrentUser>
    </Usage>
  );
}

type PageProps = {
  readonly common: { readonly model: Model; readonly now: number };
  readonly route: Route;
  readonly samples: Samples;
  readonly version: number;
  readonly selected: string;
  readonly sorting: Sorting;
};

function Page({ common, route, samples, version, selected, sorting }: PageProps) {
  switch (route.view) {
    case "overview":
      return <OverviewPage {...common} />;
    case "cluster":
      return <ClusterPage {...common} samples={samples} version={version} />;
    case "node":
      return <NodePage {...common} id={route.id} />;
    case "jobs":
      return <JobsPage {...common} filter={route.filter} selected={selected} sorting={sorting} />;
    case "job":
      return <JobPage {...common} id={route.id} />;
    case "flows":
      return <FlowsPage {...common} filter={route.filter} />;
    case "flow":
      return <FlowPage {...common} id={route.id} step={route.step ?? ""} />;
    case "schedules":
      return (
        <SchedulesPage now={common.now} search={route.search ?? ""} status={route.status ?? ""} />
      );
    case "schedule":
      return <SchedulePage {...common} name={route.name} />;
    case "timeline":
      return <TimelinePage query={route.query} now={common.now} />;
    case "submit":
      return <SubmitPage />;
    case "help":
      return <HelpPage topic={route.topic} />;
    default:
      return route satisfies never;
  }
}

function ToastLine() {
  const toast = useSyncExternalStore(toasts.current.subscribe, toasts.current.now);
  return (
    <p className={toast === null ? "said" : `said shown tone-${toast.tone}`} role="status">
      {toast?.text}
    </p>
  );
}

/** The submit form has only navigation shortcuts. */
function keymapOf({ view }: Route): View {
  if (view === "overview" || view === "cluster") return "cluster";
  return view === "jobs" ? view : "job";
}

/** Cycles through sorted, reversed and the default order. */
function sortedBy(by: SortKey, before: JobSort): JobSort {
  if (before.by !== by) return { by, isReversed: false };
  return before.isReversed ? NEWEST_FIRST : { by, isReversed: true };
}

function visibleJobs(live: Live, route: Route, sort: JobSort): readonly Job[] {
  const parsed = route.view === "jobs" ? parseFilter(route.filter) : null;
  if (!parsed?.ok) return [];
  return jobRows(live.model, { filter: parsed.value, sort, byRun: isGroupedByRun(sort) });
}

function nextJob(rows: readonly Job[], before: string, step: number): string {
  const at = rows.findIndex(({ id }) => id === before);
  const next = at === -1 ? 0 : Math.min(rows.length - 1, Math.max(0, at + step));
  return rows[next]?.id ?? "";
}

type Scene = {
  readonly live: Live;
  readonly route: Route;
  readonly selected: string;
};

/** Returns false if the key has no action here and is left to the browser. */
function actOn(action: Action, { live, route, selected }: Scene): boolean {
  // A key acts only on a job that the page shows.
  const job =
    route.view === "job"
      ? live.model.jobs.get(route.id)
      : visibleJobs(live, route, NEWEST_FIRST).find(({ id }) => id === selected);
  switch (action) {
    case "back":
      if (DETAILS.includes(route.view)) history.back();
      return DETAILS.includes(route.view);
    case "filter":
      if (route.view !== "jobs") go({ view: "jobs", filter: "" });
      requestAnimationFrame(typeToSearch);
      return true;
    case "search":
      typeToSearch();
      return true;
    default:
      return job !== undefined && actOnJob(action, job, route);
  }
}

function actOnJob(action: Action, job: Job, route: Route): boolean {
  switch (action) {
    case "open":
      return route.view !== "jobs" || visit({ view: "job", id: job.id });
    case "flow":
      return job.flow !== "" && visit({ view: "flow", id: job.flow });
    case "cancel-job":
      if (job.finishedAt > 0) return false;
      openQuestion.set(cancelJob(job.id, jobTitle(job)));
      return true;
    default:
      return false;
  }
}

/** Focuses the page's only search field: the list filter or the output search. */
const typeToSearch = (): void => document.querySelector<HTMLElement>("search input")?.focus();

function visit(route: Route): true {
  go(route);
  return true;
}
