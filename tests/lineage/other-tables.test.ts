import { expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import { LIMIT_ROWS, overrideLimits } from "../../engine/model/limits.ts";
import { TestCluster } from "../../engine/state/testing/test-cluster.ts";
import { OTHER_TABLES } from "./other-tables.ts";

const NAMES = Object.keys(OTHER_TABLES) as (keyof typeof OTHER_TABLES)[];

test.each(NAMES)("a full table of %s does what the list of limits states", (name) => {
  using _ = overrideLimits({ [name]: 2 });
  const { add, keys } = OTHER_TABLES[name];
  const cluster = new TestCluster({ nodes: 7, featureLevel: FEATURE_LEVEL });
  for (const i of [1, 2, 3]) {
    add(cluster, i);
    cluster.wait(1);
  }
  const [older, newer] = keys(cluster.state);

  const outcome = add(cluster, 4);

  expect<unknown>([outcome?.kind, ...keys(cluster.state)]).toEqual(
    LIMIT_ROWS[name].atLimit.includes("rejected")
      ? ["refused", older, newer]
      : ["ok", newer, expect.anything()],
  );
});
