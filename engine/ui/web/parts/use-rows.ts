import { type RefObject, useEffect, useState } from "react";

type Rows = {
  readonly first: number;
  readonly end: number;
  /** Height in pixels of the unrendered rows above and below. */
  readonly above: number;
  readonly below: number;
};

/** Extra rows rendered above and below the viewport, so that fast scrolling shows no gap. */
const SPARE = 12;

/** Selects which of `count` equal-height rows to render, so cost depends only on the viewport. */
export function useRows(
  box: RefObject<HTMLElement | null>,
  count: number,
  rowHeight: number,
): Rows {
  const [view, setView] = useState({ top: 0, height: 800 });
  useEffect(() => {
    const element = box.current;
    if (element === null) return;
    const measure = (): void => setView({ top: element.scrollTop, height: element.clientHeight });
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    element.addEventListener("scroll", measure, { passive: true });
    return () => {
      observer.disconnect();
      element.removeEventListener("scroll", measure);
    };
  }, [box]);
  const first = Math.max(0, Math.min(count, Math.floor(view.top / rowHeight)) - SPARE);
  const end = Math.min(count, Math.ceil((view.top + view.height) / rowHeight) + SPARE);
  return { first, end, above: first * rowHeight, below: Math.max(0, count - end) * rowHeight };
}
