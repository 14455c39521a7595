import { useEffect, useRef, useState } from "react";
import uPlot from "uplot";
import { clockTime } from "../times.ts";
import { useMedia } from "./use-media.ts";

export type Curve = {
  readonly label: string;
  readonly color: "live" | "ok" | "warn" | "error" | "accent" | "muted";
  readonly values: readonly (number | null)[];
};

type ChartProps = {
  readonly title: string;
  readonly unit: string;
  readonly at: readonly number[];
  readonly curves: readonly Curve[];
  readonly version: number;
  /** Marks each sample, for series with few and irregular ones. */
  readonly hasPoints?: boolean;
};

const HEIGHT = 132;
/** The last time label is centred on the right edge, so half of it overhangs. */
const HALF_TIME_WIDTH = 26;
/** Minimum time range, so that a new page's first samples are not stretched across the chart. */
const SECONDS_MIN = 60;

/** A line chart over time. The values at the pointer, or the latest, appear above it. */
export function Chart({ title, unit, at, curves, version, hasPoints = false }: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const [pointed, setPointed] = useState<number | null>(null);
  const isDark = useMedia("(prefers-color-scheme: dark)");
  const labels = curves.map(({ label }) => label).join();
  // biome-ignore lint/correctness/useExhaustiveDependencies: colours follow the theme, data comes below
  useEffect(() => {
    const element = box.current;
    if (element === null) return;
    const options = uplotOptions(element, { unit, curves, hasPoints, onPoint: setPointed });
    const made = new uPlot(options, [[], ...curves.map(() => [])], element);
    plot.current = made;
    const observer = new ResizeObserver(() =>
      made.setSize({ width: element.clientWidth, height: HEIGHT }),
    );
    observer.observe(element);
    return () => {
      observer.disconnect();
      made.destroy();
    };
  }, [labels, unit, isDark]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the rows grow in place; the version tells
  useEffect(() => {
    plot.current?.setData([[...at], ...curves.map(({ values }) => [...values])]);
  }, [version, labels, unit, isDark]);
  const time = pointed === null ? undefined : at[pointed];
  return (
    <figure className="card">
      <figcaption>
        <b>{title}</b>
        {curves.map(({ label, color, values }) => (
          <span key={label} className={`tone-${color}`}>
            <span aria-hidden="true">━ </span>
            {label} {formatValue(values.at(pointed ?? -1) ?? null, unit)}
          </span>
        ))}
        {time === undefined ? null : <span className="muted">{clockTime(time * 1000)}</span>}
      </figcaption>
      <div ref={box} aria-hidden="true" className="plot" />
    </figure>
  );
}

function formatValue(value: number | null, unit: string): string {
  if (value === null) return "–";
  return `${value < 10 && value % 1 !== 0 ? value.toFixed(1) : Math.round(value)}${unit}`;
}

/** An axis label, as precise as the step between labels requires. */
function timeLabel(unixSeconds: number, stepSeconds: number): string {
  const time = new Date(unixSeconds * 1000);
  const isMidnight = time.getHours() + time.getMinutes() + time.getSeconds() === 0;
  if (isMidnight || stepSeconds >= 86_400) {
    return time.toLocaleDateString("en", { month: "short", day: "numeric" });
  }
  const timeStyle = stepSeconds < 60 ? "medium" : "short";
  return time.toLocaleTimeString("en", { timeStyle, hourCycle: "h23" });
}

/** Axis steps are integers, because job counts are. */
const STEPS = [0, 1, 2, 3, 4, 5, 6].flatMap((zeros) =>
  [1, 2, 3, 5].map((step) => step * 10 ** zeros),
);

/** The axis maximum: two whole steps, so that the highest value is below a labelled grid line. */
function axisMaximum(highest: number): number {
  const step = STEPS.find((one) => one * 2 >= highest * 1.02) ?? highest;
  return step * 2;
}

/** Puts the newest sample at the right edge. uPlot would expand a single sample to a whole day. */
const timeRange = (first: number, last = first): [number, number] => [
  Math.min(first, last - SECONDS_MIN),
  last,
];

type PlotOptions = Pick<ChartProps, "unit" | "curves" | "hasPoints"> & {
  /** Receives the index of the sample under the pointer. */
  readonly onPoint: (at: number | null) => void;
};

function uplotOptions(
  element: HTMLElement,
  { unit, curves, hasPoints = false, onPoint }: PlotOptions,
): uPlot.Options {
  const color = (name: string): string => themeColor(element, name);
  const axis = {
    stroke: color("muted"),
    grid: { stroke: color("line"), width: 1 },
    ticks: { show: false },
    font: "11px system-ui",
  };
  return {
    width: element.clientWidth,
    height: HEIGHT,
    padding: [8, HALF_TIME_WIDTH, null, null],
    legend: { show: false },
    cursor: {
      points: { show: false },
      drag: { x: false, y: false },
      y: false,
    },
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
    axes: [
      {
        ...axis,
        size: 24,
        space: 76,
        values: (_plot, values, _axis, _space, step) =>
          values.map((value) => timeLabel(value, step)),
      },
      {
        ...axis,
        size: 52,
        splits: (_plot, _axis, _min, max) => [0, max / 2, max],
        values: (_plot, values) => values.map((value) => `${value}${unit}`),
      },
    ],
    scales: {
      x: { range: ({ data: [at] }, min) => timeRange(min, at.at(-1)) },
      y: { range: (_plot, _min, max) => [0, axisMaximum(Math.max(1, max))] },
    },
    series: [
      {},
      ...curves.map((curve) => ({
        label: curve.label,
        stroke: color(curve.color),
        width: 1.5,
        points: { show: hasPoints, fill: color(curve.color) },
      })),
    ],
  };
}

/** A canvas draws `light-dark()` as black, and a variable has that text until a property uses it. */
function themeColor(element: HTMLElement, name: string): string {
  element.style.color = `var(--${name})`;
  const { color } = getComputedStyle(element);
  element.style.color = "";
  return color;
}
