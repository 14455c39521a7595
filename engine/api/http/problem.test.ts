import { expect, test } from "bun:test";
import { nlError } from "../../model/error-code.ts";
import { problemResponse } from "./problem.ts";

test("S12: a temporary rejection has a retry delay in whole seconds", async () => {
  const full = problemResponse(nlError("overloaded", "no room", "", 1_200));
  const missing = problemResponse(nlError("not_found", "no such job"));

  expect([full.status, full.headers.get("retry-after")]).toEqual([429, "2"]);
  expect(await full.json()).toMatchObject({ code: "overloaded", retryAfterMillis: 1_200 });
  expect([missing.status, missing.headers.get("retry-after")]).toEqual([404, null]);
});
