import { artifactPattern } from "../../model/artifact-paths.ts";
import type { Warning } from "../warnings.ts";
import { type NamedStep, StepGraph } from "./step-graph.ts";

/** The exit codes of most errors, of wrong usage, and of a program that cannot be started. */
const FAILURE_CODES: ReadonlySet<number> = new Set([1, 2, 126, 127]);

/** Valid steps that can be skipped or mixed up against their author's intent, in a flow or a schedule. */
export function stepWarnings(steps: readonly NamedStep[]): readonly Warning[] {
  const graph = new StepGraph(steps);
  return [
    ...steps.flatMap((step) => [...failureCode(step), ...notFailedAlone(step, graph)]),
    ...sharedFiles(graph),
  ];
}

function failureCode({ name, spec }: NamedStep): readonly Warning[] {
  if (!FAILURE_CODES.has(spec.emptyOnExit)) return [];
  const sentence =
    `${name} has empty_on_exit: ${spec.emptyOnExit}, which ordinary errors also exit with, so ` +
    'they count as "nothing to do"; use a code of its own, such as 99';
  return [{ name: "common-exit-code", sentence }];
}

/** Several such conditions usually join alternatives, of which one runs. Arrays can all be empty. */
function notFailedAlone(step: NamedStep, graph: StepGraph): readonly Warning[] {
  const dependencies = graph.dependenciesOf(step);
  const isAlone = step.spec.after.every(({ when }) => when === "not_failed");
  if (!isAlone || dependencies.length === 0) return [];
  const isOne = step.spec.after.length === 1;
  if (!isOne && !dependencies.every(({ spec }) => spec.array?.itemsFrom)) return [];
  const names = dependencies.map(({ name }) => name).join(" and ");
  const sentence =
    `${step.name} is skipped whenever ${names} ${isOne ? "is" : "are"} skipped, because not_failed ` +
    "is its only condition; add a step that always runs to its after list";
  return [{ name: "not-failed-alone", sentence }];
}

/**
 * A `here` step keeps every match that was written while it ran. Only one pair is named.
 *
 * In sorted order, the paths below a directory follow it, so each path is compared only with those
 * that enclose it. A set of steps is a bit mask of their positions.
 */
function sharedFiles(graph: StepGraph): readonly Warning[] {
  const steps = [...graph.completing(new Map())].filter(
    ({ spec }) => spec.here !== "" && spec.artifacts.length > 0,
  );
  const parallel = parallelMasks(steps, graph);
  const paths = steps.flatMap(({ spec: { artifacts, here } }, position) =>
    artifacts.map((glob) => ({ path: `${artifactPattern(glob, here)}/`, position })),
  );
  paths.sort((a, b) => (a.path < b.path ? -1 : Number(a.path > b.path)));
  const enclosing: { readonly path: string; readonly mask: bigint }[] = [];
  for (const { path, position } of paths) {
    while (!path.startsWith(enclosing.at(-1)?.path ?? "")) enclosing.pop();
    const mask = enclosing.at(-1)?.mask ?? 0n;
    const rivals = mask & (parallel[position] ?? 0n);
    enclosing.push({ path, mask: mask | bit(position) });
    if (rivals === 0n) continue;
    const other = steps.findIndex((_, at) => (rivals & bit(at)) !== 0n);
    const pair = steps.filter((_, at) => at === position || at === other).map(({ name }) => name);
    const sentence =
      `${pair.join(" and ")} can run at the same time in one directory, and then collect each ` +
      "other's files; give each its own path in artifacts, or run one after the other";
    return [{ name: "shared-files", sentence }];
  }
  return [];
}

const bit = (position: number): bigint => 1n << BigInt(position);

/** For each step, the others that can run at the same time. */
function parallelMasks(steps: readonly NamedStep[], graph: StepGraph): readonly bigint[] {
  const upstream = new Map(steps.map((step) => [step, new Set(graph.upstreamOf(step))]));
  const isParallel = (a: NamedStep, b: NamedStep): boolean =>
    a !== b && !upstream.get(a)?.has(b) && !upstream.get(b)?.has(a) && !takeTurns(a, b);
  return steps.map((step) =>
    steps.reduce((mask, other, at) => (isParallel(step, other) ? mask | bit(at) : mask), 0n),
  );
}

const takeTurns = ({ spec: one }: NamedStep, { spec: other }: NamedStep): boolean =>
  one.isFinally !== other.isFinally ||
  (one.concurrency !== null && one.concurrency.key === other.concurrency?.key);
