import { type CSSProperties, useEffect, useMemo, useRef } from "react";
import { orderText, type StepRow } from "../../view/flow-steps.ts";
import { type GraphLayout, layOutGraph, type Point, STEP_SIZE } from "../graph-layout.ts";
import { Link } from "./link.tsx";

export type GraphRow = StepRow & { readonly isFinally: boolean };

type FlowGraphProps = {
  readonly flowId: string;
  readonly steps: readonly GraphRow[];
  readonly selected: string;
};

/** A flow's steps, each below its dependencies. A very large flow is a list without edges. */
export function FlowGraph({ flowId, steps, selected }: FlowGraphProps) {
  const shape = JSON.stringify(steps.map(({ name, after }) => [name, after]));
  // biome-ignore lint/correctness/useExhaustiveDependencies: the steps are new each second, their shape is not
  const layout = useMemo(() => layOutGraph(steps), [shape]);
  const box = useRef<HTMLElement>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: only a new graph moves the view
  useEffect(() => {
    const [element, corner] = [box.current, layout?.corners.get(selected)];
    if (element === null || corner === undefined) return;
    element.scrollTo(
      corner.x - (element.clientWidth - STEP_SIZE.width) / 2,
      corner.y - element.clientHeight / 2,
    );
  }, [layout]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached by keyboard
    <section ref={box} className="graph card" aria-label="Steps in dependency order" tabIndex={0}>
      <div
        className={layout === null ? "listed" : "drawn"}
        style={layout === null ? {} : { width: layout.width, height: layout.height }}
      >
        {layout === null ? null : <Edges layout={layout} selected={selected} />}
        <ol>
          {steps.map((step) => (
            <Step
              key={step.name}
              flowId={flowId}
              step={step}
              isSelected={step.name === selected}
              style={styleAt(layout?.corners.get(step.name))}
            />
          ))}
        </ol>
      </div>
    </section>
  );
}

const styleAt = (corner: Point | undefined): CSSProperties =>
  corner === undefined ? {} : { left: corner.x, top: corner.y, ...STEP_SIZE };

type StepProps = {
  readonly flowId: string;
  readonly step: StepRow;
  readonly isSelected: boolean;
  readonly style: CSSProperties;
};

function Step({ flowId, step, isSelected, style }: StepProps) {
  const { name, glyph, tone, facts, after } = step;
  const [state = "", ...others] = facts;
  return (
    <li className={`edge-${tone}`} style={style} title={[name, ...facts].join(" · ")}>
      <Link to={{ view: "flow", id: flowId, step: name }} current={isSelected} replace>
        {name}
      </Link>
      <span className={`tone-${tone}`}>
        <span aria-hidden="true">{glyph}</span> {state}
      </span>
      <small className="muted">{others.join(" · ")}</small>
      <small className="muted after">{orderText(after)}</small>
    </li>
  );
}

/** Screen readers get the same facts as text in each step. */
function Edges({ layout, selected }: { readonly layout: GraphLayout; readonly selected: string }) {
  return (
    <svg className="edges" aria-hidden="true">
      {layout.edges.map(({ from, to, isImplied, points }) => (
        <path
          key={`${from} ${to}`}
          d={pathThrough(points)}
          className={from === selected || to === selected ? "chosen" : undefined}
          strokeDasharray={isImplied ? "4 4" : undefined}
        />
      ))}
    </svg>
  );
}

const pathThrough = (points: readonly Point[]): string =>
  points
    .map(({ x, y }, at) => {
      const before = points[at - 1];
      if (before === undefined) return `M${x} ${y}`;
      const middle = (before.y + y) / 2;
      return `C${before.x} ${middle} ${x} ${middle} ${x} ${y}`;
    })
    .join("");
