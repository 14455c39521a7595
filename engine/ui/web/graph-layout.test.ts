import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { type GraphStep, layOutGraph, STEP_SIZE } from "./graph-layout.ts";

/** Each list holds the indexes of earlier steps that a step depends on. */
function stepsOf(dependencies: readonly (readonly number[])[]): GraphStep[] {
  const steps: GraphStep[] = [];
  for (const [at, indexes] of dependencies.entries()) {
    const before = indexes.flatMap((index) => steps[index] ?? []);
    const depth = Math.max(0, ...before.map((step) => step.depth + 1));
    steps.push({ name: `s${at}`, after: before.map(({ name }) => name), depth, isFinally: false });
  }
  return steps;
}

test("no edge passes behind a step or leaves the graph", async () => {
  const graphs = fc.array(fc.array(fc.nat(9), { maxLength: 4 }), { minLength: 4, maxLength: 12 });

  await fc.assert(
    fc.property(graphs, (dependencies) => {
      const layout = layOutGraph(stepsOf(dependencies));
      // The curve between two points stays inside the rectangle that they span.
      const hidden = layout?.edges.filter(({ points }) =>
        points.some((to, at) => {
          const from = points[at - 1] ?? to;
          return [...layout.corners.values()].some(
            ({ x, y }) =>
              Math.max(from.x, to.x) > x &&
              Math.min(from.x, to.x) < x + STEP_SIZE.width &&
              to.y > y &&
              from.y < y + STEP_SIZE.height,
          );
        }),
      );
      const points = layout?.edges.flatMap((edge) => edge.points);
      expect(hidden).toEqual([]);
      expect(points?.filter(({ x }) => x <= 0 || x >= (layout?.width ?? 0))).toEqual([]);
    }),
    { numRuns: 40 },
  );
});

test("a finally step follows the last steps, whatever its name", () => {
  const cleanup = { name: "constructor", after: [], depth: 2, isFinally: true };

  const layout = layOutGraph([...stepsOf([[], [0], []]), cleanup]);

  expect(layout?.edges.filter(({ isImplied }) => isImplied)).toMatchObject([
    { from: "s1", to: "constructor" },
    { from: "s2", to: "constructor" },
  ]);
});

test("does not lay out a graph that would freeze the page", () => {
  const chain = Array.from({ length: 200 }, (_, at) => [0, at - 1]);

  expect(layOutGraph(stepsOf(chain))).toBeNull();
});
