import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assert } from "../../../engine/lib/assert.ts";
import { EMPTY_CODE } from "../loads/graph.ts";
import { MINUTE } from "../weeks/definition.ts";
import { canClose, hasSink, isSecondInput, type LoadFlow, type Step, upstreamOf } from "./flow.ts";
import { isPeriod, isWithin, type Scenario, START } from "./scenario.ts";

/** For each sink, the rows that it has. Those of `report` are scheduled times. */
export type Delivered = ReadonlyMap<string, ReadonlySet<number>>;

type Call = { readonly at: number; readonly now: number; readonly isRepair: boolean };

/** Only builtins, so that a history costs no process. Times are minutes since `START`. */
const PRELUDE = `
is_open() { case " $closed " in *" $1 "*) return 1; esac; }
items() { items=; if is_open $1; then items=0; fi; }
attempt() {
  fails=; if [ "$broken" = $1 ] || [ "$flaky" = $1 ]; then fails=1 flaky=; fi
  [ -z "$fails" ] || [ -n "$has_written" ] || return 1
  [ $# = 1 ] || echo $seed $1 $rows
  [ -z "$fails" ]
}
select_rows() {
  read from last <cursor
  rows= to=$from
  for row in $table; do
    if [ $row -gt $from ] && [ $row -le $1 ]; then rows="$rows $row" to=$row; fi
  done
}
cron() { at=$1 now=$2; load; case $? in 0) echo $seed report $at ;; 1) failed="$failed $at" ;; esac; }
repair() {
  read from last <cursor
  case "$failed " in *" $1 "*) [ $last -gt $1 ] || cron $1 $2; esac
}
`;

const minutes = (at: number): number => (at - START) / MINUTE;

/** The flow as a function that keeps its cursor in a file, and its calls by cron and by an operator. */
export function scriptOf(scenario: Scenario): string {
  const { seed, flow, rows } = scenario;
  return [
    `seed=${seed} failed= table="${rows.map(({ at }) => minutes(at)).join(" ")}"`,
    "echo 0 0 >cursor",
    ...functionsOf(flow),
    ...callsOf(scenario).map((call) => callLine(scenario, call)),
  ].join("\n");
}

/** Runs the scripts of the scenarios in one sh, and returns what each seed has delivered. */
export function runScripts(scenarios: readonly Scenario[]): ReadonlyMap<number, Delivered> {
  const directory = mkdtempSync(join(tmpdir(), "nl-shell-"));
  try {
    writeFileSync(join(directory, "all.sh"), [PRELUDE, ...scenarios.map(scriptOf), ":"].join("\n"));
    const { success, stdout, stderr } = Bun.spawnSync(["sh", "-u", "all.sh"], { cwd: directory });
    assert(success && stderr.length === 0, `sh runs the scripts: ${stderr}`);
    const bySeed = new Map(scenarios.map(({ seed }) => [seed, new Map<string, Set<number>>()]));
    for (const line of stdout.toString().split("\n")) {
      const [seed, sink = "", ...rows] = line.split(" ");
      const sinks = bySeed.get(Number(seed));
      const added = rows.map((row) => START + Number(row) * MINUTE);
      sinks?.set(sink, new Set([...(sinks.get(sink) ?? []), ...added]));
    }
    return bySeed;
  } finally {
    rmSync(directory, { recursive: true });
  }
}

function functionsOf({ cursor, polls, steps }: LoadFlow): readonly string[] {
  const [read, ...others] = steps.filter(({ runs }) => runs === undefined);
  assert(read !== undefined, "a flow begins with its reader");
  const cleanup = steps.filter(({ runs }) => runs === "finally");
  return [
    "steps() {",
    `  select_rows ${cursor === "carry" ? "$now" : "$at"}`,
    `  ${commandOf(read)}`,
    ...(polls ? [`  [ -n "$rows" ] || return ${EMPTY_CODE}`] : []),
    ...others.flatMap((step) => linesOf(step).map((line) => `  ${guardOf(step, line)}`)),
    "}",
    "load() {",
    "  steps; code=$?",
    ...cleanup.map((step) => `  ${commandOf(step)}`),
    "  [ $code = 0 ] || return $code",
    `  echo ${cursor === "carry" ? "$to" : "$at"} $at >cursor`,
    "}",
  ];
}

function commandOf(step: Step): string {
  const attempt = `attempt ${step.name}${hasSink(step) ? " rows" : ""}`;
  return `${attempt} || ${step.retries ? `${attempt} || ` : ""}return 1`;
}

function linesOf(step: Step): readonly string[] {
  const { name, kind } = step;
  if (kind === "condition") return [];
  if (kind === "array") return [`items ${name}; for item in $items; do ${commandOf(step)}; done`];
  return [
    commandOf(step),
    ...(isSecondInput(step) ? [`is_open ${name} || return ${EMPTY_CODE}`] : []),
  ];
}

/** An empty loop skips nothing, unlike a false condition. */
function guardOf(step: Step, line: string): string {
  const gates = upstreamOf(step).filter((one) => canClose(one) && one.kind !== "array");
  const tests = [...new Set(gates)].map(({ name }) => `is_open ${name}`);
  return tests.length === 0 ? line : `if ${tests.join(" && ")}; then ${line}; fi`;
}

/** Cron with `flock`, and with a catch-up like that of anacron. */
function callsOf({ times, incidents, catchUp }: Scenario): readonly Call[] {
  const regular = times.flatMap((at) => {
    const period = incidents.filter(isPeriod).find((one) => isWithin(one, at));
    if (period === undefined) return { at, now: at, isRepair: false };
    const covered = times.filter((one) => isWithin(period, one));
    const caughtUp = { none: [], latest: covered.slice(-1), all: covered }[catchUp];
    const late = period.kind === "dump" ? covered.slice(0, 1) : caughtUp;
    return late.includes(at) ? { at, now: period.until, isRepair: false } : [];
  });
  const repairs = incidents.flatMap((one) =>
    one.kind === "repair" ? { ...one, isRepair: true } : [],
  );
  return [...regular, ...repairs].sort((a, b) => a.now - b.now);
}

function callLine({ incidents }: Scenario, { at, now, isRepair }: Call): string {
  const own = incidents.flatMap((one) => ("step" in one && one.at === at ? one : []));
  const faults = isRepair ? [] : own;
  const steps = (some: typeof own, kind: string) =>
    some.flatMap((one) => (one.kind === kind ? one.step : [])).join(" ");
  const hasWritten = faults.some((one) => "hasWritten" in one && one.hasWritten);
  return [
    `closed="${steps(own, "closed")}" broken=${steps(faults, "broken")} flaky=${steps(faults, "flaky")}`,
    `has_written=${hasWritten ? 1 : ""}; ${isRepair ? "repair" : "cron"} ${minutes(at)} ${minutes(now)}`,
  ].join(" ");
}
