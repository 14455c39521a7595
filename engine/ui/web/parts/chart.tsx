import { useEffect, useRef, useState } from "react";
import uPlot from "uplot";
import { useMedia } from "./use-media.ts";

export type Curve = {
  readonly label: string;
  readonly color: "live" | "warn" | "accent";
  readonly values: readonly (number | null)[];
};

type ChartProps = {
  readonly title: string;
  readonly unit: string;
  readonly at: readonly number[];
  readonly curves: readonly Curve[];
  readonly version: number;
};

const HEIGHT = 132;
/** The last time label is centred on the right edge, so half of it overhangs. */
const HALF_TIME_WIDTH = 26;
/** Minimum time range, so that a new page's first samples are not stretched across the chart. */
const SECONDS_MIN = 60;

/** A line chart of the last minutes. The values at the pointer, or the latest, appear above it. */
export function Chart({ title, unit, at, curves, version }: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const [pointed, setPointed] = useState<number | null>(null);
  const isDark = useMedia("(prefers-color-scheme: dark)");
  const labels = curves.map(({ label }) => label).join();
  // biome-ignore lint/correctness/useExhaustiveDependencies: colours follow the theme, data comes below
  useEffect(() => {
    const element = box.current;
    if (element === null) return;
    const options = optionsOf(element, { unit, curves, onPoint: setPointed });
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
  }, [version, labels, isDark]);
  const time = pointed === null ? undefined : at[pointed];
  return (
    <figure className="card">
      <figcaption>
        <b>{title}</b>
        {curves.map(({ label, color, values }) => (
          <span key={label} className={`tone-${color}`}>
            <span aria-hidden="true">━ </span>
            {label} {shown(values.at(pointed ?? -1) ?? null, unit)}
          </span>
        ))}
        {time === undefined ? null : <span className="muted">{timeOf(time)}</span>}
      </figcaption>
      <div ref={box} aria-hidden="true" className="plot" />
    </figure>
  );
}

function shown(value: number | null, unit: string): string {
  if (value === null) return "–";
  return `${value < 10 && value % 1 !== 0 ? value.toFixed(1) : Math.round(value)}${unit}`;
}

const timeOf = (unixSeconds: number): string =>
  new Date(unixSeconds * 1000).toLocaleTimeString([], { timeStyle: "medium", hourCycle: "h23" });

/** Axis steps are integers, because job counts are. */
const STEPS = [0, 1, 2, 3, 4, 5, 6].flatMap((zeros) =>
  [1, 2, 3, 5].map((step) => step * 10 ** zeros),
);

/** The axis maximum: two whole steps, so that the highest value is below a labelled grid line. */
function topOf(highest: number): number {
  const step = STEPS.find((one) => one * 2 >= highest * 1.02) ?? highest;
  return step * 2;
}

/** Puts the newest sample at the right edge. uPlot would expand a single sample to a whole day. */
const spanOf = (first: number, last = first): [number, number] => [
  Math.min(first, last - SECONDS_MIN),
  last,
];

type Look = Pick<ChartProps, "unit" | "curves"> & {
  /** Receives the index of the sample under the pointer. Adjacent charts show the same sample. */
  readonly onPoint: (at: number | null) => void;
};

function optionsOf(element: HTMLElement, { unit, curves, onPoint }: Look): uPlot.Options {
  const style = getComputedStyle(element);
  const color = (name: string): string => style.getPropertyValue(`--${name}`).trim();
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
      sync: { key: "nl" },
    },
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
    axes: [
      { ...axis, size: 24, space: 76, values: (_plot, values) => values.map(timeOf) },
      {
        ...axis,
        size: 46,
        splits: (_plot, _axis, _min, max) => [0, max / 2, max],
        values: (_plot, values) => values.map((value) => `${value}${unit}`),
      },
    ],
    scales: {
      x: { range: ({ data: [at] }, min) => spanOf(min, at.at(-1)) },
      y: { range: (_plot, _min, max) => [0, topOf(Math.max(1, max))] },
    },
    series: [
      {},
      ...curves.map((curve) => ({
        label: curve.label,
        stroke: color(curve.color),
        width: 1.5,
        points: { show: false },
      })),
    ],
  };
}
