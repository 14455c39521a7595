import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "react";
import type { Job } from "../../../client/client.ts";
import { counted, formatCount } from "../../view/format.ts";
import { type Chunk, styledChunks } from "../../view/logs/output-text.ts";
import { Allowed } from "../allowed.tsx";
import { withBasePath } from "../base-path.ts";
import { OutputLines, type OutputState } from "../output-lines.ts";
import { NARROW } from "./job-table.tsx";
import { type Finder, useFinder } from "./use-finder.ts";
import { useMedia } from "./use-media.ts";
import { useRows } from "./use-rows.ts";

const LINE_PIXELS = 20;
const NOTHING: OutputState = { lines: [], dropped: 0, state: "reading", note: "" };

/** Wrapped lines vary in height and cannot be virtualised, so only the newest are rendered. */
const WRAPPED_MAX = 1_000;

const [LAST_LINES, LAST_BYTES] = [8, 16_384];

type OwnLogProps = {
  readonly job: Job;
  /** Shows only the last lines, without controls. */
  readonly isBrief?: boolean;
};

/** A job's output, for a user who may read it. */
export function OwnLog({ job: { id, principal, schedule }, isBrief }: OwnLogProps) {
  const owner = principal.replace(/^user\//, "");
  const denial = <p className="muted">Only {owner} and operators may read this output.</p>;
  return (
    <Allowed to="Jobs.ReadOutput" owner={principal} schedule={schedule} otherwise={denial}>
      {isBrief ? <LastLines jobId={id} /> : <JobLog jobId={id} />}
    </Allowed>
  );
}

function LastLines({ jobId }: { readonly jobId: string }) {
  const { lines, state, note } = useOutput(jobId, LAST_BYTES);
  const box = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    if (lines.length > 0) box.current?.scrollTo(0, box.current.scrollHeight);
  }, [lines]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached by keyboard
    <section ref={box} className="lines wraps" aria-label="Last lines of output" tabIndex={0}>
      {lines.slice(-LAST_LINES).map((line, at) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a line is identified by its position
        <LogLine key={at} line={line} isFound={false} />
      ))}
      {state === "broken" && <p className="muted">{note}</p>}
      {state !== "broken" && lines.length === 0 && (
        <p className="muted">{state === "ended" ? "No output." : "Loading …"}</p>
      )}
    </section>
  );
}

/** A job's live output. Scrolling up stops following. */
function JobLog({ jobId }: { readonly jobId: string }) {
  const output = useOutput(jobId);
  const [follows, setFollows] = useState(true);
  const [wraps, setWraps] = useState(useMedia(NARROW));
  const box = useRef<HTMLElement>(null);
  const skipped = wraps ? Math.max(0, output.lines.length - WRAPPED_MAX) : 0;
  const lines = useMemo(() => output.lines.slice(skipped), [output, skipped]);
  const count = lines.length;
  const part = useRows(box, count, LINE_PIXELS);
  const rows = wraps ? { first: 0, end: count, above: 0, below: 0 } : part;
  const finder = useFinder(lines, output.dropped + skipped);
  // biome-ignore lint/correctness/useExhaustiveDependencies: new lines are what moves it
  useLayoutEffect(() => {
    const element = box.current;
    if (follows && element !== null) element.scrollTop = element.scrollHeight;
  }, [output, follows, wraps]);
  const show = (lineIndex: number): void => {
    setFollows(false);
    if (box.current !== null) scrollToLine(box.current, lineIndex, wraps);
  };
  return (
    <section className="log" aria-labelledby="output">
      <header>
        <h2 id="output">Output</h2>
        <span className="muted">{logTitle(output)}</span>
        <Switch name="follow" isOn={follows} onSwitch={setFollows} />
        <Switch name="wrap" isOn={wraps} onSwitch={setWraps} />
        <a
          href={withBasePath(`/v1/jobs/${encodeURIComponent(jobId)}/output`)}
          download={`${jobId}.log`}
        >
          Download
        </a>
        <Find finder={finder} onFound={show} />
      </header>
      <section
        ref={box}
        className={wraps ? "lines wraps" : "lines"}
        aria-label="Output lines"
        // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached by keyboard
        tabIndex={0}
        // A search match stays in view, even if it is one of the last lines.
        onScroll={({ currentTarget }) =>
          setFollows((before) => isAtEnd(currentTarget) && (before || finder.at < 0))
        }
      >
        {count === 0 && output.state === "ended" ? <p className="muted">No output.</p> : null}
        <div style={{ height: rows.above }} />
        {lines.slice(rows.first, rows.end).map((line, at) => (
          <LogLine
            // biome-ignore lint/suspicious/noArrayIndexKey: a line is its place
            key={rows.first + at}
            line={line}
            isFound={finder.at >= 0 && finder.found[finder.at] === rows.first + at}
          />
        ))}
        <div style={{ height: rows.below }} />
      </section>
    </section>
  );
}

const isAtEnd = ({ scrollHeight, scrollTop, clientHeight }: HTMLElement): boolean =>
  scrollHeight - scrollTop - clientHeight < LINE_PIXELS;

function scrollToLine(box: HTMLElement, lineIndex: number, wraps: boolean): void {
  const line = wraps ? box.querySelectorAll<HTMLElement>(".line")[lineIndex] : undefined;
  const top = line === undefined ? lineIndex * LINE_PIXELS : line.offsetTop - box.offsetTop;
  box.scrollTop = top - box.clientHeight / 2;
}

type SwitchProps = {
  readonly name: string;
  readonly isOn: boolean;
  readonly onSwitch: (on: boolean) => void;
};

const Switch = ({ name, isOn, onSwitch }: SwitchProps) => (
  <label>
    <input type="checkbox" checked={isOn} onChange={({ target }) => onSwitch(target.checked)} />
    {name}
  </label>
);

type FindProps = { readonly finder: Finder; readonly onFound: (lineIndex: number) => void };

/** As in `nl top`, search starts at the newest match and moves to older ones. */
function Find({ finder, onFound }: FindProps) {
  const { wanted, found, at } = finder;
  const go = (step: 1 | -1): void => {
    const lineIndex = finder.next(step);
    if (lineIndex !== undefined) onFound(lineIndex);
  };
  const words = at < 0 ? formatCount(found.length) : `${formatCount(at + 1)} of ${found.length}`;
  return (
    <search className="find">
      <input
        type="search"
        aria-label="Search output"
        placeholder="Search"
        value={wanted}
        onChange={({ target }) => finder.search(target.value)}
        onKeyDown={({ key, shiftKey }) => key === "Enter" && go(shiftKey ? 1 : -1)}
      />
      <span className="muted" role="status">
        {wanted === "" ? "" : words}
      </span>
      <button type="button" aria-label="Older match" onClick={() => go(-1)}>
        ↑
      </button>
      <button type="button" aria-label="Newer match" onClick={() => go(1)}>
        ↓
      </button>
    </search>
  );
}

type LogLineProps = { readonly line: string; readonly isFound: boolean };

function LogLine({ line, isFound }: LogLineProps) {
  return (
    <div className={isFound ? "line found" : "line"}>
      {styledChunks(line).map((chunk, at) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a chunk is its place
        <span key={at} className={chunkClassName(chunk)}>
          {chunk.text}
        </span>
      ))}
    </div>
  );
}

/** The class names are defined in `style.css`. */
function chunkClassName({ color, isBold }: Chunk): string | undefined {
  const names = [color === "" ? "" : `ansi-${color}`, isBold ? "ansi-bold" : ""].filter(Boolean);
  return names.length === 0 ? undefined : names.join(" ");
}

function logTitle({ lines, dropped, state, note }: OutputState): string {
  const count = counted(lines.length, "line");
  const older = dropped === 0 ? "" : `, ${formatCount(dropped)} earlier lines in nl logs`;
  const end = state === "reading" ? "" : state === "ended" ? " · complete" : ` · ${note}`;
  return count + older + end;
}

function useOutput(jobId: string, tailBytes = 0): OutputState {
  const [output, setOutput] = useState(NOTHING);
  useEffect(() => {
    let isDue = false;
    const lines = new OutputLines(
      jobId,
      () => {
        if (isDue) return;
        isDue = true;
        // Batches all output that arrives in this interval into one render.
        setTimeout(() => {
          isDue = false;
          setOutput(lines.now);
        }, 50);
      },
      tailBytes,
    );
    setOutput(NOTHING);
    return () => lines.stop();
  }, [jobId, tailBytes]);
  return output;
}
