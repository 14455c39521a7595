import { History } from "./history.ts";
import { documentsOf, randomScenario, type Scenario, timeText } from "./scenario.ts";
import { type Delivered, runScripts, scriptOf } from "./script.ts";

/** `kind` is a promise and what has broken it, or an unexpected error. */
export type Failure = { readonly scenario: Scenario; readonly kind: string };

/** The number of scripts in one sh. */
const BATCH_SIZE = 200;

/** Runs the scenario of each seed in sh and in nl. Yields each kind of failure of each seed. */
export async function* compareSeeds({
  from,
  count,
}: {
  readonly from: number;
  readonly count: number;
}): AsyncGenerator<Failure, undefined> {
  for (let first = from; first < from + count; first += BATCH_SIZE) {
    const length = Math.min(BATCH_SIZE, from + count - first);
    const scenarios = Array.from({ length }, (_, index) => randomScenario(first + index));
    const bySh = runScripts(scenarios);
    for (const scenario of scenarios)
      for (const kind of (await compare(scenario, bySh)).kinds) yield { scenario, kind };
  }
}

/** Describes the same kind of failure, without the incidents that it does not need. */
export async function explain({ scenario, kind }: Failure): Promise<string> {
  let smallest = scenario;
  for (const incident of scenario.incidents.toReversed()) {
    const smaller = {
      ...smallest,
      incidents: smallest.incidents.filter((one) => one !== incident),
    };
    if ((await compare(smaller)).kinds.has(kind)) smallest = smaller;
  }
  const { trace } = await compare(smallest);
  return [
    `seed ${scenario.seed}: ${kind}`,
    JSON.stringify(documentsOf(smallest)),
    ...(kind.startsWith("no loss") ? [scriptOf(smallest)] : []),
    ...trace.map(({ now, text }) => `${timeText(now)} ${text()}`),
  ].join("\n");
}

async function compare(
  scenario: Scenario,
  bySh: ReadonlyMap<number, Delivered> = runScripts([scenario]),
) {
  const history = new History(scenario);
  const errors: string[] = [];
  try {
    await history.run(bySh.get(scenario.seed) ?? new Map());
  } catch (error) {
    errors.push(String(error));
    history.trace.push({ now: history.cluster.nl.now, text: () => Bun.inspect(error) });
  }
  const kinds = history.violations.map(({ promise, what }) => `${promise}: ${what}`);
  return { kinds: new Set([...kinds, ...errors]), trace: history.trace };
}
