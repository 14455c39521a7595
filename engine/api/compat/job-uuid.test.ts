import { expect, test } from "bun:test";
import { type JobId, mintJobId } from "../../model/ids.ts";
import { jobIdOf, uuidOf } from "./job-uuid.ts";

const STRICT = /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/;

test("a job id converts to a valid UUID and back", () => {
  const minted = Array.from({ length: 100 }, (_, seed) => mintJobId((n) => (seed * 7 + 3) % n));
  for (const id of [...minted, "000000000000" as JobId, "zzzzzzzzzzzz" as JobId]) {
    const uuid = uuidOf(id);

    expect(uuid).toMatch(STRICT);
    expect(jobIdOf(uuid)).toEqual({ ok: true, value: id });
    expect(jobIdOf(uuid.replaceAll("-", "").toUpperCase())).toEqual({ ok: true, value: id });
  }
});

test("an invalid UUID is distinguished from the UUID of an unknown job", () => {
  const code = (text: string) => {
    const found = jobIdOf(text);
    return found.ok ? "found" : found.error.code;
  };

  expect(["", "4yjcfsa39vcn", "not-a-uuid"].map(code)).toEqual(Array(3).fill("invalid_argument"));
  expect(code("6f9619ff-8b86-4d01-b42d-00cf4fc964ff")).toBe("not_found");
});
