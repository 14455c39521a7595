import { expect, test } from "bun:test";
import { matches, parseFilter } from "./job-filter.ts";

const job = {
  id: "01j9xk5ab2c3",
  name: "train-shard-23",
  state: "running",
  nodeId: "n1",
  principal: "user/Alice",
  labels: { team: "ML" },
  date: () => "2026-11-15 02:30",
};

test.each([
  ["", true],
  ["state:running", true],
  ["state:running,failed", true],
  ["state:failed", false],
  ["node:n1 name:train", true],
  ["node:n2", false],
  ["shard 01j9", true],
  ["id:01j9", true],
  ["etl", false],
  ["label:team=ml", true],
  ["label:team,batch", true],
  ["label:ml", false],
  ["owner:bob,alice", true],
  ["owner:ali", false],
  ["!shard", false],
  ["train !heartbeat", true],
  ["!owner:alice", false],
  ["!state:failed ! !name:", true],
  ["train 2026-11-15", true],
  ["11-15 02:30", true],
  ["2026-11", true],
  ["2026-11-16", false],
  ["!11-15", false],
  ["train 15", false],
  ["26-11", false],
])("the filter %p matches: %p", (text, expected) => {
  const filter = parseFilter(text);

  expect(filter.ok && matches(filter.value, job)).toBe(expected);
});

test.each([
  ["state:faild", 'unknown state "faild": did you mean "failed"?'],
  ["sate:failed", 'unknown filter "sate": did you mean "state"?'],
])("rejects %p with a suggestion", (text, sentence) => {
  expect(parseFilter(text)).toEqual({ ok: false, error: sentence });
});
