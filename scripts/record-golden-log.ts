import {
  CARRY_LEVEL,
  FLOWS_LEVEL,
  LINEAGE_LEVEL,
  TEAMS_LEVEL,
  V1_LEVEL,
} from "../engine/model/feature-level.ts";
import type { CommandBody } from "../engine/state/command.ts";
import { declarationOf } from "../engine/state/command-table.ts";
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
import { CLUSTER_GENERATORS } from "../tests/golden/logs/random-cluster-commands.ts";
import { type Generator, JOB_GENERATORS } from "../tests/golden/logs/random-job-commands.ts";
import { LEVEL_8_GENERATORS } from "../tests/golden/logs/random-level-8-commands.ts";
import { LEVEL_9_GENERATORS } from "../tests/golden/logs/random-level-9-commands.ts";
import {
  LEVEL_10_GENERATORS,
  principalFor,
} from "../tests/golden/logs/random-level-10-commands.ts";
import { PIPELINE_GENERATORS } from "../tests/golden/logs/random-pipeline-commands.ts";
import { STORE_GENERATORS } from "../tests/golden/logs/random-store-commands.ts";
import { TEAM_GENERATORS } from "../tests/golden/logs/random-team-commands.ts";
import { V1_CLUSTER_GENERATORS } from "../tests/golden/logs/random-v1-cluster-commands.ts";
import { V1_JOB_GENERATORS } from "../tests/golden/logs/random-v1-job-commands.ts";
import { SimRandom } from "../tests/sim/world/sim-random.ts";
import { reject } from "./command-line.ts";

/**
 * Records the golden log of a feature level. Repeat it if the level changes before its release. The
 * log passes through the earlier levels, so that it also has their records and each upgrade.
 */

const EARLIER_LEVEL_ENTRIES = 400;
/** The log continues beyond the minimum until it covers the level. */
const ENTRIES_MIN = 7_000;
const ENTRIES_MAX = 20_000;

const featureLevel = Number(process.argv[2]);
if (!Number.isInteger(featureLevel)) reject("usage: record-golden-log.ts LEVEL");
const path = goldenLogPath(featureLevel);
if (featureLevel <= LAST_RELEASE.featureLevel) reject("a released level is never recorded again");

const random = new SimRandom(featureLevel, "golden log");
/** By their first level: some use new fields of earlier commands, which a command's level hides. */
const generators = [
  { level: 1, rows: [JOB_GENERATORS, CLUSTER_GENERATORS, PIPELINE_GENERATORS, STORE_GENERATORS] },
  { level: V1_LEVEL, rows: [V1_JOB_GENERATORS, V1_CLUSTER_GENERATORS] },
  { level: LINEAGE_LEVEL, rows: [LEVEL_8_GENERATORS] },
  { level: TEAMS_LEVEL, rows: [TEAM_GENERATORS, LEVEL_9_GENERATORS] },
  { level: CARRY_LEVEL, rows: [LEVEL_10_GENERATORS] },
].map(({ level, rows }) => ({ level, weighted: rows.flat().flatMap(repeatByWeight) }));
const cluster = new TestCluster({ nodes: 3, featureLevel: FLOWS_LEVEL });
const { state } = cluster;
const coverage = new LogCoverage(featureLevel);
const before = encodeState(state).toBase64();
const entries: GoldenEntry[] = [];

while (state.featureLevel < featureLevel) {
  for (let i = 0; i < EARLIER_LEVEL_ENTRIES; i++) record(randomCommand());
  upgrade(state.featureLevel + 1);
}
while (entries.length < ENTRIES_MIN || coverage.missing(state).length > 0) {
  if (entries.length === ENTRIES_MAX) {
    reject(`extend the generators, which do not reach: ${coverage.missing(state).join(", ")}`);
  }
  record(randomCommand());
}

const commit = Bun.spawnSync(["git", "rev-parse", "--short=8", "HEAD"]).stdout.toString().trim();
const log: GoldenLog = { commit, before, after: encodeState(state).toBase64(), entries };
await Bun.write(path, Bun.gzipSync(JSON.stringify(log), { level: 9 }));
console.log(`recorded ${entries.length} entries in ${path}`, state.counts);

function repeatByWeight([weight, generator]: readonly [number, Generator]): readonly Generator[] {
  return Array.from({ length: weight }, () => generator);
}

function randomCommand(): CommandBody {
  const usable = generators.flatMap(({ level, weighted }) =>
    level <= state.featureLevel ? weighted : [],
  );
  for (;;) {
    const body = random.pick(usable)(random, cluster);
    if (body !== null && declarationOf(body).level <= state.featureLevel) return body;
  }
}

function upgrade(level: number): void {
  for (const { id: nodeId, ...node } of [...state.nodes.values()]) {
    record({ kind: "register-node", node: { ...node, nodeId, featureLevel: level } });
  }
  record({ kind: "raise-feature-level", featureLevel: level });
}

function record(body: CommandBody): void {
  const change = cluster.change(body, { principal: principalFor(random, body) });
  coverage.note(state, change);
  entries.push({
    data: cluster.entries.at(-1)?.data.toBase64() ?? "",
    outcomes: describeOutcomes(change),
    hash: state.stateHash(),
  });
  cluster.wait(random.pick([1, 100, 3_000, 20_000]));
}
