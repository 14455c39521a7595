import {
  CARRY_LEVEL,
  LINEAGE_LEVEL,
  ORIGIN_LEVEL,
  OUTCOMES_LEVEL,
  OVERDUE_LEVEL,
  SUCCESS_LEVEL,
  TEAMS_LEVEL,
  V1_LEVEL,
} from "../../../engine/model/feature-level.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import { declarationOf } from "../../../engine/state/command-table.ts";
import type { TestCluster } from "../../../engine/state/testing/test-cluster.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";
import { CLUSTER_GENERATORS } from "./random-cluster-commands.ts";
import { type Generator, JOB_GENERATORS } from "./random-job-commands.ts";
import { LEVEL_8_GENERATORS } from "./random-level-8-commands.ts";
import { LEVEL_9_GENERATORS } from "./random-level-9-commands.ts";
import { LEVEL_10_GENERATORS } from "./random-level-10-commands.ts";
import { LEVEL_11_GENERATORS } from "./random-level-11-commands.ts";
import { LEVEL_12_GENERATORS } from "./random-level-12-commands.ts";
import { LEVEL_14_GENERATORS } from "./random-level-14-commands.ts";
import { LEVEL_15_GENERATORS } from "./random-level-15-commands.ts";
import { PIPELINE_GENERATORS } from "./random-pipeline-commands.ts";
import { STORE_GENERATORS } from "./random-store-commands.ts";
import { TEAM_GENERATORS } from "./random-team-commands.ts";
import { V1_CLUSTER_GENERATORS } from "./random-v1-cluster-commands.ts";
import { V1_JOB_GENERATORS } from "./random-v1-job-commands.ts";

/** By their first level: some use new fields of earlier commands, which a command's level hides. */
const generators = [
  { level: 1, rows: [JOB_GENERATORS, CLUSTER_GENERATORS, PIPELINE_GENERATORS, STORE_GENERATORS] },
  { level: V1_LEVEL, rows: [V1_JOB_GENERATORS, V1_CLUSTER_GENERATORS] },
  { level: LINEAGE_LEVEL, rows: [LEVEL_8_GENERATORS] },
  { level: TEAMS_LEVEL, rows: [TEAM_GENERATORS, LEVEL_9_GENERATORS] },
  { level: CARRY_LEVEL, rows: [LEVEL_10_GENERATORS] },
  { level: SUCCESS_LEVEL, rows: [LEVEL_11_GENERATORS] },
  { level: OUTCOMES_LEVEL, rows: [LEVEL_12_GENERATORS] },
  { level: OVERDUE_LEVEL, rows: [LEVEL_14_GENERATORS] },
  { level: ORIGIN_LEVEL, rows: [LEVEL_15_GENERATORS] },
].map(({ level, rows }) => ({ level, weighted: rows.flat().flatMap(repeatByWeight) }));

export function randomCommand(random: SimRandom, cluster: TestCluster): CommandBody {
  const { state } = cluster;
  const usable = generators.flatMap(({ level, weighted }) =>
    level <= state.featureLevel ? weighted : [],
  );
  for (;;) {
    const body = random.pick(usable)(random, cluster);
    if (body !== null && declarationOf(body).level <= state.featureLevel) return body;
  }
}

function repeatByWeight([weight, generator]: readonly [number, Generator]): readonly Generator[] {
  return Array.from({ length: weight }, () => generator);
}
