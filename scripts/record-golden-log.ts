import { err, ok, type Result } from "../engine/lib/result.ts";
import { FORMER_DEFAULTS_LEVEL, OLDEST_LEVEL } from "../engine/model/feature-level.ts";
import type { CommandBody } from "../engine/state/command.ts";
import { encodeState } from "../engine/state/snapshot/state-walk.ts";
import { TestCluster } from "../engine/state/testing/test-cluster.ts";
import { LAST_RELEASE } from "../tests/cluster/harness/old-build.ts";
import { LogCoverage } from "../tests/golden/logs/coverage.ts";
import {
  describeOutcomes,
  type GoldenEntry,
  type GoldenLog,
  goldenLogPath,
} from "../tests/golden/logs/golden-log.ts";
import { randomCommand } from "../tests/golden/logs/random-command.ts";
import { userFor } from "../tests/golden/logs/random-level-10-commands.ts";
import { LEVEL_11_NODES } from "../tests/golden/logs/scenarios/level-11-nodes.ts";
import { LEVEL_11_RUNS } from "../tests/golden/logs/scenarios/level-11-runs.ts";
import { LEVEL_11_SCHEDULES } from "../tests/golden/logs/scenarios/level-11-schedules.ts";
import { LEVEL_12_ALERTS } from "../tests/golden/logs/scenarios/level-12-alerts.ts";
import { LEVEL_12_ATTEMPTS } from "../tests/golden/logs/scenarios/level-12-attempts.ts";
import { LEVEL_12_DEFERRAL } from "../tests/golden/logs/scenarios/level-12-deferral.ts";
import { LEVEL_12_RUNS } from "../tests/golden/logs/scenarios/level-12-runs.ts";
import { LEVEL_14_CLUSTER } from "../tests/golden/logs/scenarios/level-14-cluster.ts";
import { LEVEL_14_SCHEDULES } from "../tests/golden/logs/scenarios/level-14-schedules.ts";
import { LEVEL_15_CLUSTER } from "../tests/golden/logs/scenarios/level-15-cluster.ts";
import {
  LEVEL_15_SCHEDULES,
  riseToLevel15,
} from "../tests/golden/logs/scenarios/level-15-schedules.ts";
import { leaveRecords, RARE_CASES } from "../tests/golden/logs/scenarios/rare-cases.ts";
import {
  DAY,
  OWNER,
  type Recorder,
  type Rise,
  resetNodes,
} from "../tests/golden/logs/scenarios/scenario.ts";
import { SimRandom } from "../tests/sim/world/sim-random.ts";
import { reject } from "./command-line.ts";

/**
 * Records the golden log of a feature level. Repeat it if the level changes before its release. The
 * log begins at the oldest level that this version runs, so that it also has each upgrade from there.
 */

const EARLIER_LEVEL_ENTRIES = 1_000;
/** The log continues beyond the minimum until it covers the level. */
const ENTRIES_MIN = 6_000;
/** The default tier replays the newest log, so another seed is better than a longer log. */
const ENTRIES_MAX = 7_000;
/** Beyond the minimum, short-lived records are created again at this interval. */
const RENEWAL_ENTRIES = 250;
/** Any change of a rule changes the random commands, which can then miss a rare case. */
const SEEDS_MAX = 10;

const featureLevel = Number(process.argv[2]);
if (!Number.isInteger(featureLevel)) reject("usage: record-golden-log.ts LEVEL");
const path = goldenLogPath(featureLevel);
if (featureLevel <= LAST_RELEASE.featureLevel) reject("a released level is never recorded again");

const scenarios = [
  resetNodes,
  ...LEVEL_11_RUNS,
  ...LEVEL_11_SCHEDULES,
  ...LEVEL_12_RUNS,
  ...LEVEL_12_ALERTS,
  ...LEVEL_12_DEFERRAL,
  ...LEVEL_12_ATTEMPTS,
  ...LEVEL_14_SCHEDULES,
  ...LEVEL_14_CLUSTER,
  ...LEVEL_15_SCHEDULES,
  ...LEVEL_15_CLUSTER,
  ...LEVEL_11_NODES,
];
const rises: Readonly<Record<number, Rise>> = { [FORMER_DEFAULTS_LEVEL]: riseToLevel15 };

for (let seed = featureLevel; seed < featureLevel + SEEDS_MAX; seed++) {
  const log = recordLog(new SimRandom(seed, "golden log"));
  if (log.ok) {
    await Bun.write(path, Bun.gzipSync(JSON.stringify(log.value), { level: 9 }));
    console.log(`recorded ${log.value.entries.length} entries in ${path}`);
    process.exit(0);
  }
  console.log(`seed ${seed} does not reach: ${log.error.join(", ")}`);
}
reject("extend the generators or scenarios in tests/golden/logs");

/** Fails with the cases that the log lacks. */
function recordLog(random: SimRandom): Result<GoldenLog, readonly string[]> {
  const cluster = new TestCluster({ nodes: 3, featureLevel: OLDEST_LEVEL });
  // The generators also choose times in the past.
  cluster.wait(DAY);
  const coverage = new LogCoverage(featureLevel);
  const before = encodeState(cluster.state).toBase64();
  const entries: GoldenEntry[] = [];
  const send = (body: CommandBody, user = OWNER): void => {
    const change = cluster.change(body, { principal: `user/${user}` });
    coverage.note(cluster.state, change);
    const data = cluster.entries.at(-1)?.data.toBase64() ?? "";
    entries.push({ data, outcomes: describeOutcomes(change), hash: cluster.state.stateHash() });
    cluster.wait(1);
  };
  const recorder = { random, cluster, send };

  while (cluster.state.featureLevel < featureLevel) {
    for (let i = 0; i < EARLIER_LEVEL_ENTRIES; i++) sendRandom(recorder);
    const level = cluster.state.featureLevel + 1;
    const afterRise = rises[level]?.(recorder);
    upgrade(recorder, level);
    afterRise?.();
  }
  for (const scenario of scenarios) scenario(recorder);
  while (entries.length < ENTRIES_MIN) sendRandom(recorder);
  for (const scenario of RARE_CASES) scenario(recorder);
  while (coverage.missing(cluster.state).length > 0) {
    if (entries.length >= ENTRIES_MAX) return err(coverage.missing(cluster.state));
    if (entries.length % RENEWAL_ENTRIES === 0) leaveRecords(recorder);
    else sendRandom(recorder);
  }
  const commit = Bun.spawnSync(["git", "rev-parse", "--short=8", "HEAD"]).stdout.toString().trim();
  return ok({ commit, before, after: encodeState(cluster.state).toBase64(), entries });
}

function sendRandom({ random, cluster, send }: Recorder): void {
  const body = randomCommand(random, cluster);
  send(body, userFor(random, body));
  cluster.wait(random.pick([0, 100, 3_000, 20_000]));
}

function upgrade({ cluster, send }: Recorder, level: number): void {
  for (const { id: nodeId, ...node } of [...cluster.state.nodes.values()]) {
    send({ kind: "register-node", node: { ...node, nodeId, featureLevel: level } });
  }
  send({ kind: "raise-feature-level", featureLevel: level });
}
