import { expect, test } from "bun:test";
import { LIMIT_ROWS } from "../engine/model/limits.ts";
import { LIMIT_CASES } from "./cluster/small-server/limit-cases.ts";

test("every limit has a load for a server with 512 MiB, or a reason why it needs none", () => {
  expect(Object.keys(LIMIT_CASES).sort()).toEqual(Object.keys(LIMIT_ROWS).sort());
});
