import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { CONFINEMENT_LEVEL } from "../../engine/model/feature-level.ts";
import { type Fallback, readFallback } from "../../engine/task-host/drivers/driver-fallback.ts";
import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import type { Steps } from "../print/steps.ts";

const LOG_LINES_MAX = 10;

/**
 * Why a node exited, from its log since the start: its own error and hint, or else its last lines.
 */
export function exitReason(logLines: readonly string[]): string {
  const at = logLines.findLastIndex((line) => line.startsWith(ERROR));
  if (at < 0) {
    if (logLines.length === 0) return "it logged nothing";
    return ["last log lines:", ...logLines.slice(-LOG_LINES_MAX).map(cleanLine)].join("\n    ");
  }
  const sentence = cleanLine(logLines[at] ?? "").slice(ERROR.length);
  const next = logLines[at + 1] ?? "";
  return next.startsWith(HINT) ? `${sentence} (${cleanLine(next).slice(HINT.length)})` : sentence;
}

const ERROR = "error: ";
const HINT = "hint: ";

type Reporting = {
  readonly steps: Pick<Steps, "line" | "note" | "warn">;
  readonly world: Pick<World, "env">;
  readonly keepsDriver?: boolean;
};

type Warned = readonly { readonly nodeId: string; readonly warnings: readonly string[] }[];

/**
 * Prints where jobs run, and the nodes' other warnings. `drivers` are those of one node, best first.
 * The reasons for a driver are left to `nl doctor`.
 */
export function printNodes(
  nodes: readonly (Warned[number] & { readonly featureLevel: number })[],
  drivers: readonly string[],
  { steps, world, keepsDriver = false }: Reporting,
): void {
  const fallbacks = nodes.flatMap(({ warnings, featureLevel }) =>
    warnings.flatMap((one) => readFallback(one) ?? []).map((one) => atLevel(one, featureLevel)),
  );
  const worst = fallbacks.find(({ kind }) => kind === "none") ?? fallbacks[0];
  const doctor = asTyped("nl doctor", world.env);
  if (worst?.kind === "none") {
    steps.warn(`WARNING: no sandbox: ${worst.effect}`);
    steps.note(`for the reason and the fix, run ${doctor}`);
  } else if (drivers.length > 0 && !keepsDriver) {
    const { where, lacks } = describeSandbox(drivers, worst);
    steps.line(`  ✓ jobs run in ${where}`);
    if (lacks.length > 0) steps.note(`${lacks.join(", ")}; for details, run ${doctor}`);
  }
  const others = nodes.map((node) => ({
    ...node,
    warnings: node.warnings.filter((warning) => readFallback(warning) === null),
  }));
  for (const warning of mergedWarnings(others)) steps.warn(warning);
}

function atLevel(fallback: Fallback, featureLevel: number): Fallback {
  const isConfined = fallback.kind === "sandbox" && fallback.driver === "landlock";
  if (!isConfined || featureLevel >= CONFINEMENT_LEVEL) return fallback;
  const effect = `jobs run as plain processes until the feature level is ${CONFINEMENT_LEVEL}; then Landlock confines them`;
  return { kind: "none", effect };
}

const SURROUNDINGS: Readonly<Record<string, string>> = {
  docker: "Docker containers",
  landlock: "their own directories, confined by Landlock",
};

function describeSandbox(
  drivers: readonly string[],
  fallback: Extract<Fallback, { kind: "sandbox" }> | undefined,
): { readonly where: string; readonly lacks: readonly string[] } {
  const driver = fallback?.driver ?? drivers[0] ?? "";
  return {
    where: SURROUNDINGS[driver] ?? "a sandbox, with this machine's programs",
    lacks: [
      ...(driver === "landlock" ? ["no full sandbox"] : []),
      ...(drivers.includes("docker") ? [] : ["no container images"]),
      ...(fallback?.hasLimits === false ? ["no limits on CPU and memory"] : []),
    ],
  };
}

/** Deduplicates warnings, and names the affected nodes unless all are affected. */
export function mergedWarnings(nodes: Warned): readonly string[] {
  const holders = new Map<string, string[]>();
  for (const { nodeId, warnings } of nodes) {
    for (const warning of warnings) holders.getOrInsert(warning, []).push(nodeId);
  }
  return [...holders].map(([warning, ids]) =>
    ids.length === nodes.length ? warning : `${ids.join(", ")}: ${warning}`,
  );
}
