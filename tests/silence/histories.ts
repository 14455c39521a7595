import { expect } from "bun:test";
import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import { runsTier } from "../support/tier.ts";
import { liveThrough, textOf, violations } from "./properties.ts";
import { randomScenario } from "./random-scenario.ts";
import { type Scenario, timeText } from "./scenario.ts";

const { NL_SILENCE_FROM = "1", NL_SILENCE_HISTORIES, NL_SILENCE_LEVEL } = process.env;
const USUAL_HISTORIES = runsTier("ci") ? 100 : 2;
const HISTORIES = Number(NL_SILENCE_HISTORIES ?? (runsTier("release") ? 10_000 : USUAL_HISTORIES));
const COUNT = Math.min(Math.ceil(HISTORIES / 2), 250);
const FIRST_SEEDS = Array.from(
  { length: Math.ceil(HISTORIES / COUNT) },
  (_, i) => Number(NL_SILENCE_FROM) + i * COUNT,
);
const LEVEL = Number(NL_SILENCE_LEVEL ?? FEATURE_LEVEL);
/** Further failed histories are only counted. */
const PRINTED_MAX = 3;

export const TITLE = `nothing is missed and no alarm is false in ${COUNT} histories from seed %d`;

/** A test file runs on one core, so two files share the seeds. */
export const firstSeedsOf = (half: 0 | 1): number[] => FIRST_SEEDS.filter((_, i) => i % 2 === half);

export async function findings(scenario: Scenario) {
  const trace = await liveThrough(scenario, LEVEL);
  const found = violations(scenario, trace);
  if (found.length === 0) return { found, report: [] };
  const time = (at: number) => (at === Infinity ? "never" : timeText(at));
  const report = [
    ...found.map(({ kind, text }) => `${kind}: ${text}`),
    ...scenario.plans.map((plan) => JSON.stringify(plan)),
    ...scenario.disturbances.map(
      ({ from, until, ...one }) => `${Object.values(one)} from ${time(from)} to ${time(until)}`,
    ),
    ...trace.lines.map(
      ({ schedule, at, startedAt, endedAt, exitCode = "stopped" }) =>
        `${schedule} ${time(at)}: ${time(startedAt)} to ${time(endedAt)}, ${exitCode}`,
    ),
    ...trace.messages.map((message) => `${message.schedule} ${textOf(message)}`),
  ];
  return { found, report };
}

export async function expectNoFindings(from: number): Promise<void> {
  const counts = { miss: 0, "false alarm": 0, "repeated run": 0 };
  const reports: string[] = [];
  for (let seed = from; seed < from + COUNT; seed++) {
    const { found, report } = await findings(randomScenario(seed));
    for (const { kind } of found) counts[kind] += 1;
    if (found.length > 0) reports.push([`seed ${seed}`, ...report].join("\n"));
  }

  expect(counts, reports.slice(0, PRINTED_MAX).join("\n\n")).toEqual({
    miss: 0,
    "false alarm": 0,
    "repeated run": 0,
  });
}
