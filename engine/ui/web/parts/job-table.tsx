import { type RefObject, useContext, useEffect, useRef } from "react";
import type { Job } from "../../../client/client.ts";
import { JOB_COLUMNS, type JobColumn, type RowFacts } from "../../view/job-columns.ts";
import { isSortKey, type JobSort, type SortKey } from "../../view/job-order.ts";
import { stateText, stateTone } from "../../view/job-rows.ts";
import {
  headingFacts,
  type ListRow,
  newestFlow,
  withHeadings,
  withoutHeadings,
} from "../../view/runs/run-groups.ts";
import { originName, originPrefix } from "../../view/runs/run-text.ts";
import { waitReason } from "../../view/wait-reasons.ts";
import { ROWS, rowsBefore } from "../route.ts";
import { relativeTime } from "../times.ts";
import { Usage, usageTexts } from "../usage.ts";
import { every, useRequest } from "../use-request.ts";
import { type Selection, SelectJob } from "./job-selection.tsx";
import { Link } from "./link.tsx";
import { useMedia } from "./use-media.ts";
import { useRows } from "./use-rows.ts";

const ROW_PIXELS = 34;
/** On a phone, each job is a two-line card. */
const CARD_PIXELS = 58;
export const NARROW = "(max-width: 640px)";
/** Wide windows also show each job's used and reserved resources and its wait reason. */
const WIDE = "(min-width: 1280px)";
const ALWAYS: readonly string[] = ["id", "name", "state", "node", "time"];
const USAGE: readonly string[] = ["cpu", "memory"];
const IF_WIDE: readonly string[] = [...ALWAYS, ...USAGE, "why", "by"];

type Column = Pick<JobColumn, "key" | "title" | "text" | "isNumber">;

/** The default sort column. */
const SUBMITTED: Column = {
  key: "submitted",
  title: "SUBMITTED",
  isNumber: true,
  text: ({ submittedAt }, { now }) => relativeTime(submittedAt, now),
};

type TableProps = {
  readonly jobs: readonly Job[];
  readonly facts: RowFacts;
  readonly selected?: string;
  readonly label: string;
  readonly sorting?: Sorting;
  /** The jobs are grouped by run, and each run gets a heading. */
  readonly byRun?: boolean;
  /** Gives each row a checkbox. */
  readonly selection?: Selection | undefined;
};

export type Sorting = { readonly sort: JobSort; readonly onSort: (by: SortKey) => void };

/** A virtualised `<table>`: only the visible rows are rendered. */
export function JobTable(props: TableProps) {
  const { jobs, facts, selected = "", label, sorting, byRun, selection } = props;
  const box = useRef<HTMLElement>(null);
  const height = useMedia(NARROW) ? CARD_PIXELS : ROW_PIXELS;
  const all = byRun ? withHeadings(jobs) : withoutHeadings(jobs);
  const rows = useRows(box, all.length, height);
  const keys = useMedia(WIDE) ? IF_WIDE : ALWAYS;
  const visible = useQueueReasons(all.slice(rows.first, rows.end), facts.now);
  const usage = useContext(Usage);
  const withUsage = (column: Column): Column => {
    const { key } = column;
    if (key !== "cpu" && key !== "memory") return column;
    return { ...column, text: (job) => usageTexts(job, usage)[key] };
  };
  const columns = [
    ...JOB_COLUMNS.filter(({ key }) => keys.includes(key)).map(withUsage),
    SUBMITTED,
  ];
  useEffect(() => {
    if (box.current !== null) box.current.scrollTop = rowsBefore();
  }, []);
  const at = all.findIndex(({ job, isHeading }) => job.id === selected && !isHeading);
  useKeepInView(box, { at, height });
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached by keyboard
    <section ref={box} className={`${ROWS} card`} aria-label={label} tabIndex={0}>
      <table className="jobs" aria-rowcount={all.length + 1}>
        <thead>
          <tr>
            {selection && (
              <th scope="col" className="of-select">
                <span className="hidden">Select</span>
              </th>
            )}
            {columns.map((column) => (
              <Heading key={column.key} column={column} sorting={sorting} />
            ))}
          </tr>
        </thead>
        <tbody>
          <Gap pixels={rows.above} />
          {visible.map((row, offset) => {
            const Row = row.isHeading ? RunHeading : JobRow;
            return (
              <Row
                key={`${row.job.id} ${row.isHeading}`}
                row={row}
                facts={facts}
                columns={columns}
                selection={selection}
                isSelected={row.job.id === selected}
                position={rows.first + offset + 2}
              />
            );
          })}
          <Gap pixels={rows.below} />
        </tbody>
      </table>
    </section>
  );
}

const QUEUE_MILLIS = 5_000;

type Queue = { readonly jobs: readonly Pick<Job, "id" | "waitingFor">[] };

/** Adds the scheduler's wait reasons, which events lack, for the start of the queue. */
function useQueueReasons(rows: readonly ListRow[], now: number): readonly ListRow[] {
  const isQueued = ({ state, reason }: Job): boolean => state === "pending" && reason === "queued";
  const path = rows.some(({ job }) => isQueued(job)) ? "/v1/queue" : null;
  const { value } = useRequest<Queue>(path, every(QUEUE_MILLIS, now));
  return rows.map((row) => {
    const { job } = row;
    const queued = isQueued(job) ? value?.jobs.find(({ id }) => id === job.id) : undefined;
    return queued === undefined ? row : { ...row, job: { ...job, waitingFor: queued.waitingFor } };
  });
}

const TITLES: Readonly<Record<string, string>> = {
  id: "ID",
  cpu: "CPU\nused / reserved",
  memory: "Memory\nused / reserved",
};

type HeadingProps = { readonly column: Column; readonly sorting: Sorting | undefined };

/** A column header. Click to sort, and again to reverse. */
function Heading({ column: { key, title, isNumber }, sorting }: HeadingProps) {
  const word = TITLES[key] ?? `${title.slice(0, 1)}${title.slice(1).toLowerCase()}`;
  const kind = isNumber ? `of-${key} number` : `of-${key}`;
  if (sorting === undefined || !isSortKey(key)) {
    return (
      <th scope="col" className={kind}>
        {word}
      </th>
    );
  }
  const { by, isReversed } = sorting.sort;
  const order = by !== key ? "none" : isReversed ? "descending" : "ascending";
  return (
    <th scope="col" className={kind} aria-sort={order}>
      <button type="button" className="sort" onClick={() => sorting.onSort(key)}>
        {word}
        <span aria-hidden="true">{by !== key ? "" : isReversed ? " ▴" : " ▾"}</span>
      </button>
    </th>
  );
}

function Gap({ pixels }: { readonly pixels: number }) {
  return pixels === 0 ? null : <tr className="gap" style={{ height: pixels }} />;
}

type RowProps = {
  readonly row: ListRow;
  readonly facts: RowFacts;
  readonly columns: readonly Column[];
  readonly selection: Selection | undefined;
  readonly isSelected: boolean;
  readonly position: number;
};

function RunHeading({ row, columns, selection, position }: RowProps) {
  return (
    <tr aria-rowindex={position} className="run">
      <th scope="rowgroup" colSpan={columns.length + (selection ? 1 : 0)}>
        <Link to={{ view: "flow", id: newestFlow(row) }}>{originName(row.job)}</Link>{" "}
        <span className="muted">{headingFacts(row).join(" · ")}</span>
      </th>
    </tr>
  );
}

function JobRow({ row, facts, columns, selection, isSelected, position }: RowProps) {
  const { job, run } = row;
  const classes = [isSelected && "selected", run !== null && "step"].filter(Boolean).join(" ");
  const hasWhy = columns.some(({ key }) => key === "why");
  // A job that is not running uses nothing, so its reason takes the columns of the usage.
  const isWhyWide = hasWhy && job.state !== "running" && waitReason(job, facts) !== "";
  const cells = isWhyWide ? columns.filter(({ key }) => !USAGE.includes(key)) : columns;
  return (
    <tr aria-rowindex={position} className={classes || undefined}>
      {selection && (
        <td className="select">
          <SelectJob id={job.id} selection={selection} />
        </td>
      )}
      {cells.map((column) => (
        <td
          key={column.key}
          colSpan={isWhyWide && column.key === "why" ? USAGE.length + 1 : undefined}
          className={column.isNumber ? `${column.key} number` : column.key}
          title={CUT.has(column.key) ? column.text(job, facts) : undefined}
        >
          <Cell column={column} row={row} facts={facts} hasWhy={hasWhy} />
        </td>
      ))}
    </tr>
  );
}

/** Columns whose text is often truncated. */
const CUT: ReadonlySet<string> = new Set(["name", "why"]);

type CellProps = Pick<RowProps, "row" | "facts"> & {
  readonly column: Column;
  /** Whether the table has a reason column. */
  readonly hasWhy: boolean;
};

function Cell({ column, row: { job, run }, facts, hasWhy }: CellProps) {
  if (column.key === "state") {
    const why = hasWhy || job.state !== "pending" ? "" : waitReason(job, facts);
    return why === "" ? <JobState job={job} /> : <Waiting why={why} />;
  }
  const text = column.text(job, facts);
  if (column.key !== "name") return text;
  const origin = run === null ? originPrefix(job) : "";
  return (
    <>
      {origin === "" ? null : <span className="muted">{origin} › </span>}
      <Link to={{ view: "job", id: job.id }}>{text}</Link>
    </>
  );
}

/** In a narrow table, the wait reason is more useful than the word "pending". */
const Waiting = ({ why }: { readonly why: string }) => (
  <span className="tone-muted" title={why}>
    <span aria-hidden="true">{stateTone({ state: "pending" }).glyph}</span>
    <span className="hidden">pending:</span> {why}
  </span>
);

/** Shows the state as a glyph and a word, so that colour is never the only cue. */
export function JobState({ job }: { readonly job: Job }) {
  const { glyph, tone } = stateTone(job);
  return (
    <span className={`tone-${tone}`}>
      <span aria-hidden="true">{glyph}</span> {stateText(job)}
    </span>
  );
}

/** Scrolls to the row selected by keyboard, which may be outside the rendered range. */
function useKeepInView(
  box: RefObject<HTMLElement | null>,
  { at, height }: { readonly at: number; readonly height: number },
): void {
  useEffect(() => {
    const element = box.current;
    if (element === null || at < 0) return;
    const [top, bottom] = [at * height, (at + 2) * height];
    if (top < element.scrollTop) element.scrollTop = top;
    else if (bottom > element.scrollTop + element.clientHeight) {
      element.scrollTop = bottom - element.clientHeight;
    }
  }, [box, at, height]);
}
