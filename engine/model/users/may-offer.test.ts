import { expect, test } from "bun:test";
import type { OperationName } from "../operations.ts";
import { mayOffer } from "./may-offer.ts";

const RERUN = "Flows.RerunFlow";

test.each<[string, OperationName, string | undefined, string, boolean]>([
  ["submitter", RERUN, "user/ann", "sales", true],
  ["submitter", RERUN, "ann", "sales", true],
  ["submitter", RERUN, "user/ann", "private", false],
  ["submitter", RERUN, "user/former", "sales", false],
  ["submitter", RERUN, "user/bea", "private", true],
  ["submitter", RERUN, undefined, "", true],
  ["submitter", "Schedules.RemoveSchedule", "user/ann", "sales", false],
  ["viewer", "Jobs.ReadOutput", "user/ann", "sales", true],
  ["viewer", RERUN, "user/ann", "sales", false],
  ["viewer", RERUN, undefined, "sales", false],
  ["operator", RERUN, "user/ann", "private", true],
])("a member who is a %s is offered %s for %p in %p: %p", (role, operation, owner, name, may) => {
  const bea = { user: "bea", role, shared: { owners: { sales: "user/ann" } } };

  expect(mayOffer(bea, operation, owner, name)).toBe(may);
});

test("everything is offered while the user is unknown", () => {
  expect(mayOffer(null, RERUN, "user/ann")).toBe(true);
});
