import { hasHerePatterns } from "../../model/deprecated/has-here-patterns.ts";
import { artifactPattern } from "../../model/files/artifact-paths.ts";
import type { Fields } from "../document-error.ts";
import { mapping } from "../flows/each-job.ts";
import type { NamedStep, StepGraph } from "../flows/step-graph.ts";
import type { FieldWarning } from "../value-warnings.ts";
import type { Warning } from "../warnings.ts";

/** `job` includes its defaults. `outer` is its schedule or flow, or else the job itself. */
export function sharedFileWarnings(job: Fields, outer: Fields): FieldWarning[] {
  const { here, outputs, artifacts, result, array, concurrency } = job;
  const field = [artifacts ?? []].flat().length > 0 ? "artifacts" : "result";
  if (!here || outputs || (field === "result" && typeof result !== "string")) return [];
  const { overlap, webhook } = outer;
  const mayOverlap = !concurrency && (overlap === "allow" || Boolean(webhook));
  const hasElements = Boolean(array) && mapping(array)["max_parallel"] !== 1;
  if (!mayOverlap && !hasElements) return [];
  const remedy = hasElements ? "max_parallel: 1" : "concurrency";
  const sentence = `parallel runs in one directory can collect each other's files; set ${remedy}`;
  return [{ name: "shared-files", field: [field], sentence }];
}

/**
 * A `here` step keeps every match that was written while it ran. Only one pair is named.
 *
 * In sorted order, the paths below a directory follow it, so each path is compared only with those
 * that enclose it. A set of steps is a bit mask of their positions.
 */
export function sharedStepFiles(graph: StepGraph): readonly Warning[] {
  const steps = [...graph.completing(new Map())].filter(({ spec }) => hasHerePatterns(spec));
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
