import { expect, test } from "bun:test";
import { parseJobSpec } from "./parse-job-spec.ts";

const parse = (fields: object) => parseJobSpec({ run: "true", here: "/srv", ...fields });

test.each([
  ["oversubscribe", true],
  ["mailto", "alice"],
  ["kill_mode", "process"],
])("%s requires here", (field, value) => {
  const sandboxed = parseJobSpec({ run: "true", [field]: value });

  expect(parse({ [field]: value }).ok).toBe(true);
  expect(sandboxed).toMatchObject({ error: { field, message: "requires here" } });
});

test.each([
  ["gpus", "1"],
  ["reserve", { licence: 1 }],
])("oversubscribe cannot pass the jobs that wait for %s", (field, value) => {
  expect(parse({ oversubscribe: true, [field]: value })).toMatchObject({ error: { field } });
});

test.each(["root", "a@example.com, b.c+d@example.com", "a b"])("mailto accepts %j", (mailto) => {
  expect(parse({ mailto })).toMatchObject({ value: { mailto } });
});

test.each(["-X/tmp/a", "a -C/tmp/b", "a\nBcc: b", "a\n", "|cat", "/tmp/a", "a".repeat(901)])(
  "mailto rejects what is no address: %#",
  (mailto) => {
    expect(parse({ mailto })).toMatchObject({ error: { field: "mailto" } });
  },
);
