import { existsSync } from "node:fs";
import { encodeState } from "../engine/state/snapshot/state-walk.ts";
import { TestCluster } from "../engine/state/testing/test-cluster.ts";
import {
  describeOutcomes,
  type GoldenEntry,
  type GoldenLog,
  goldenLogPath,
} from "../tests/golden/logs/golden-log.ts";
import { CLUSTER_GENERATORS, USERS } from "../tests/golden/logs/random-cluster-commands.ts";
import { JOB_GENERATORS } from "../tests/golden/logs/random-job-commands.ts";
import { SimRandom } from "../tests/sim/world/sim-random.ts";
import { reject } from "./command-line.ts";

/** Records the golden log of a feature level. Run it once, on the commit that releases the level. */

const ENTRY_COUNT = 5_000;
/** The API does not propose these below feature level 3. */
const LEVEL_3_COMMANDS = /schedule|template|quota|flow|hold-|release-|drop-|reseal-/;

const featureLevel = Number(process.argv[2]);
if (!Number.isInteger(featureLevel)) reject("usage: record-golden-log.ts LEVEL");
const path = goldenLogPath(featureLevel);
if (existsSync(path)) reject(`${path} exists, and a released level is never recorded again`);

const random = new SimRandom(featureLevel, "golden log");
const generators = [...JOB_GENERATORS, ...CLUSTER_GENERATORS].flatMap(([weight, generator]) =>
  Array.from({ length: weight }, () => generator),
);
const cluster = new TestCluster({ nodes: 3, featureLevel });
const before = encodeState(cluster.state).toBase64();
const entries: GoldenEntry[] = [];
while (entries.length < ENTRY_COUNT) {
  const body = random.pick(generators)(random, cluster);
  if (body === null || (featureLevel < 3 && LEVEL_3_COMMANDS.test(body.kind))) continue;
  const change = cluster.change(body, { principal: `user/${random.pick(USERS)}` });
  entries.push({
    data: cluster.entries.at(-1)?.data.toBase64() ?? "",
    outcomes: describeOutcomes(change),
    hash: cluster.state.stateHash(),
  });
  cluster.wait(random.pick([1, 100, 3_000, 20_000]));
}

const commit = Bun.spawnSync(["git", "rev-parse", "--short=8", "HEAD"]).stdout.toString().trim();
const log: GoldenLog = { commit, before, after: encodeState(cluster.state).toBase64(), entries };
await Bun.write(path, Bun.gzipSync(JSON.stringify(log), { level: 9 }));
console.log(`recorded ${entries.length} entries in ${path}`, cluster.state.counts);
