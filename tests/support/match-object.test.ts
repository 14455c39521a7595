import { expect, test } from "bun:test";

test("toMatchObject leaves the received object as it is, whether or not it matches", async () => {
  const shared = Object.freeze({ hint: "use --role", causes: ["a"] });
  const error = { hint: expect.stringContaining("--role"), causes: [expect.any(String)] };

  expect({ error: shared }).toMatchObject({ error });
  expect({ error: shared, code: 1 }).not.toMatchObject({ error, code: 2 });
  await expect(Promise.reject(shared)).rejects.toMatchObject(error);

  expect(JSON.stringify(shared)).toBe('{"hint":"use --role","causes":["a"]}');
});

test("toMatchObject fails for a difference, and its negation for a match", () => {
  const failing = [
    () => expect({ a: "x" }).toMatchObject({ a: expect.stringContaining("y") }),
    () => expect({ a: [1, 2] }).toMatchObject({ a: [1] }),
    () => expect({ a: 1 }).not.toMatchObject({ a: expect.any(Number) }),
    () => expect(null).toMatchObject({}),
    () => expect(null).not.toMatchObject({}),
  ];

  for (const assertion of failing) expect(assertion).toThrow();
});
