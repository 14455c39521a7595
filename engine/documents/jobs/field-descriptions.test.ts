import { expect, test } from "bun:test";
import { FIELD_DESCRIPTIONS } from "./field-descriptions.ts";
import { parseJobSpec } from "./job-spec-schema.ts";

const asValue = (text: string): string | number => (/^[\d.]+$/.test(text) ? Number(text) : text);

test("the defaults in the descriptions are the defaults of the schema", () => {
  const said = Object.entries(FIELD_DESCRIPTIONS).flatMap(([field, words]) => {
    const [, own] = /\(default (\d\w*)\)$/.exec(words) ?? [];
    const parts = [...words.matchAll(/`(\w+)` \(default (\d[\w.]*)/g)];
    if (own !== undefined) return [[field, asValue(own)]];
    const inner = parts.map(([, name = "", value = ""]) => [name, asValue(value)]);
    return inner.length === 0 ? [] : [[field, Object.fromEntries(inner)]];
  });
  const document = Object.fromEntries(said);

  expect(document).toMatchObject({ resources: { pids: 128 }, retries: { max_backoff: "5m" } });
  expect(parseJobSpec({ run: "true", ...document })).toEqual(parseJobSpec({ run: "true" }));
});
