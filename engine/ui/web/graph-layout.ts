import { Graph, layout } from "@dagrejs/dagre";

export type GraphStep = {
  readonly name: string;
  readonly after: readonly string[];
  /** The length of the longest chain of dependencies before the step. */
  readonly depth: number;
  readonly isFinally: boolean;
};

export type Point = { readonly x: number; readonly y: number };

export type GraphEdge = {
  readonly from: string;
  readonly to: string;
  /** The order follows from `finally`, not from `after`. */
  readonly isImplied: boolean;
  /** Top to bottom. An edge moves sideways only in the gaps between rows of steps. */
  readonly points: readonly Point[];
};

export type GraphLayout = {
  readonly width: number;
  readonly height: number;
  /** The top left corner of each step. */
  readonly corners: ReadonlyMap<string, Point>;
  readonly edges: readonly GraphEdge[];
};

export const STEP_SIZE = { width: 172, height: 66 };

const MARGIN = 12;

/** Layout time grows faster than the number of steps plus the rows that their edges cross. */
const SIZE_MAX = 1_000;

/** Arranges steps below their dependencies. Null if the graph is too large to lay out at once. */
export function layOutGraph(steps: readonly GraphStep[]): GraphLayout | null {
  if (steps.length > SIZE_MAX) return null;
  const links = dependencyLinks(steps);
  const size = links.reduce((sum, { from, to }) => sum + to.depth - from.depth, steps.length);
  if (size > SIZE_MAX) return null;
  // The library keeps nodes in plain objects, where a step named "constructor" would collide.
  const idOf = (step: GraphStep): string => `step:${step.name}`;
  const graph = new Graph();
  graph.setGraph({ nodesep: 16, edgesep: 14, ranksep: 40, marginy: MARGIN });
  for (const step of steps) graph.setNode(idOf(step), { ...STEP_SIZE });
  for (const { from, to } of links) graph.setEdge(idOf(from), idOf(to), {});
  layout(graph);
  // The library's bounds leave out lanes beyond the outermost steps.
  const routeOf = ({ from, to }: Link): readonly Point[] => graph.edge(idOf(from), idOf(to)).points;
  const xs = [0, graph.graph().width ?? 0, ...links.flatMap(routeOf).map(({ x }) => x)];
  const [left, right] = [Math.min(...xs) - MARGIN, Math.max(...xs) + MARGIN];
  const shifted = ({ x, y }: Point): Point => ({ x: x - left, y });
  const centreOf = (step: GraphStep): Point => shifted(graph.node(idOf(step)));
  const corners = steps.map((step) => {
    const { x, y } = centreOf(step);
    return [step.name, { x: x - STEP_SIZE.width / 2, y: y - STEP_SIZE.height / 2 }] as const;
  });
  const edges = links.map((link) => {
    const { from, to, isImplied } = link;
    const route = routeOf(link).map(shifted);
    // The route alternates between rows and gaps, and has a free lane in each row that it crosses.
    const lanes = route.slice(1, -1).filter((_, at) => at % 2 === 1);
    const points = [centreOf(from), ...lanes, centreOf(to)].flatMap(topAndBottom).slice(1, -1);
    return { from: from.name, to: to.name, isImplied, points };
  });
  const height = graph.graph().height ?? 0;
  return { width: right - left, height, corners: new Map(corners), edges };
}

const topAndBottom = ({ x, y }: Point): readonly Point[] => [
  { x, y: y - STEP_SIZE.height / 2 },
  { x, y: y + STEP_SIZE.height / 2 },
];

type Link = { readonly from: GraphStep; readonly to: GraphStep; readonly isImplied: boolean };

/** The dependencies, and a link from each last step to each first `finally` step. */
function dependencyLinks(steps: readonly GraphStep[]): readonly Link[] {
  const byName = new Map(steps.map((step) => [step.name, step]));
  const main = steps.filter(({ isFinally }) => !isFinally);
  const awaited = new Set(main.flatMap(({ after }) => after));
  const last = main.filter(({ name }) => !awaited.has(name));
  return steps.flatMap((to) => {
    const before = [...new Set(to.after)].flatMap((name) => byName.get(name) ?? []);
    const isFirstFinally = to.isFinally && !before.some(({ isFinally }) => isFinally);
    const implied = isFirstFinally ? last.filter((step) => !before.includes(step)) : [];
    return [
      ...before.map((from) => ({ from, to, isImplied: false })),
      ...implied.map((from) => ({ from, to, isImplied: true })),
    ];
  });
}
