import { expect, test } from "bun:test";
import { assert } from "../../lib/assert.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { parseFilter } from "../../model/jobs/job-filter.ts";
import { TestCluster } from "../../state/testing/test-cluster.ts";
import { searchTest } from "./job-matcher.ts";

const cluster = new TestCluster({ nodes: 1, featureLevel: FEATURE_LEVEL });
cluster.submit(1, { name: "Payroll", labels: { team: "hr" } });
cluster.submit(2, { name: "", command: ["make", "report"] });
cluster.submit(3, {
  name: "resize",
  array: { count: 1, maxParallel: 0, items: ["cat.png"], only: [] },
});
cluster.assign(1, 1);

test.each([
  ["payr", "1"],
  ["report", "2"],
  ["label:team=hr", "1"],
  ["!label:team !resize", "2"],
  ["node:n1 state:assigned", "1"],
  ["cat.png", "element"],
])("the search %s finds only job %s", (text, expected) => {
  const filter = parseFilter(text);
  assert(filter.ok, "the filter is valid");

  const found = [...cluster.state.jobs.values()].filter(
    searchTest(cluster.state, filter.value, () => true),
  );

  expect(found.map(({ id, links }) => (links?.array ? "element" : String(Number(id))))).toEqual([
    expected,
  ]);
});
