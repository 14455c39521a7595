import { type RefObject, useEffect, useState } from "react";
import type { StepRow } from "../../view/flow-steps.ts";

type EdgesProps = {
  /** The container of the steps. Each step's element has its name in `data-step`. */
  readonly box: RefObject<HTMLElement | null>;
  readonly steps: readonly StepRow[];
};

/** Draws a line from each step to its dependents. Screen readers get the same facts as text. */
export function Edges({ box, steps }: EdgesProps) {
  const [paths, setPaths] = useState<readonly string[]>([]);
  const order = steps.map(({ name, after }) => `${name}<${after.join()}`).join("|");
  // biome-ignore lint/correctness/useExhaustiveDependencies: the steps are new each second, their order is not
  useEffect(() => {
    const element = box.current;
    if (element === null) return;
    const observer = new ResizeObserver(() => setPaths(pathsIn(element, steps)));
    observer.observe(element);
    return () => observer.disconnect();
  }, [box, order]);
  return (
    <svg className="edges" aria-hidden="true">
      {paths.map((path) => (
        <path key={path} d={path} />
      ))}
    </svg>
  );
}

function pathsIn(element: HTMLElement, steps: readonly StepRow[]): readonly string[] {
  const from = element.getBoundingClientRect();
  const boxes = new Map(
    [...element.querySelectorAll<HTMLElement>("[data-step]")].map((step) => {
      const { left, right, top, height } = step.getBoundingClientRect();
      const middle = top - from.top + height / 2;
      return [step.dataset["step"], { left: left - from.left, right: right - from.left, middle }];
    }),
  );
  return steps.flatMap(({ name, after }) =>
    after.flatMap((before) => {
      const [start, end] = [boxes.get(before), boxes.get(name)];
      if (start === undefined || end === undefined) return [];
      const bend = (end.left - start.right) / 2;
      const [x1, x2] = [start.right + bend, end.left - bend];
      return `M${start.right} ${start.middle}C${x1} ${start.middle} ${x2} ${end.middle} ${end.left} ${end.middle}`;
    }),
  );
}
