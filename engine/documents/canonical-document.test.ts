import { expect, test } from "bun:test";
import { z } from "zod";
import { runsTier } from "../../tests/support/tier.ts";
import { isMapping } from "../lib/collections/is-mapping.ts";
import { readSchedule } from "../schedules/documents/read-schedule.ts";
import { canonicalDocument } from "./canonical-document.ts";
import { mapping } from "./flows/each-job.ts";
import { parseSpecDocument } from "./jobs/spec-document.ts";
import { scheduleDocument } from "./published-schemas.ts";

/** The fields come from the tables, by way of the schema. The parsers decide what is accepted. */

type Slot = { readonly path: readonly (string | 0)[]; readonly isList: boolean };

const schema = z.toJSONSchema(scheduleDocument, { io: "input" });

/** Every position of a value. 0 stands for the only item of a list. */
function slotsIn(node: unknown, path: Slot["path"]): readonly Slot[] {
  const { $ref, anyOf, properties, additionalProperties, items, type } = mapping(node);
  if ($ref) return slotsIn(schema.$defs?.[String($ref).replace(/.*\//, "")], path);
  if (Array.isArray(anyOf)) return anyOf.flatMap((form) => slotsIn(form, path));
  if (items) return [{ path, isList: true }, ...slotsIn(items, [...path, 0])];
  if (type !== "object") return [{ path, isList: false }];
  const key = path.at(-1) === "files" ? "/a" : "a";
  const fields = isMapping(properties) ? properties : { [key]: additionalProperties };
  return Object.entries(fields).flatMap(([name, inner]) => slotsIn(inner, [...path, name]));
}

const SLOTS = slotsIn(schema, []).filter(
  ({ path }) => !/^(?:finally|defaults)$/.test(`${path[0]}`),
);

/** The fields that another one requires, by the start of its path. */
const CONTEXT: Readonly<Record<string, object>> = {
  umask: { here: "/a" },
  oversubscribe: { here: "/a" },
  mailto: { here: "/a" },
  kill_mode: { here: "/a" },
  machine: { here: "/a" },
  command: { run: undefined },
  jobs: { run: undefined, jobs: { a: { run: "x" } } },
  webhook: { webhook: { verify: "bearer", secret: "a" } },
  "array.only": { array: { count: 9 } },
  "parameters.0": {
    run: undefined,
    jobs: { a: { run: "x" } },
    parameters: [{ name: "p", type: "choice", choices: ["1"], default: "1" }],
  },
};

function withValue(outer: unknown, [key, ...rest]: Slot["path"]): unknown {
  if (key === undefined) return "VALUE";
  if (key === 0) return [withValue([outer].flat()[0], rest)];
  return { ...mapping(outer), [key]: withValue(mapping(outer)[key], rest) };
}

async function read(path: Slot["path"], yaml: string): Promise<unknown> {
  const context = CONTEXT[path.slice(0, 2).join(".")] ?? CONTEXT[`${path[0]}`];
  const fields = withValue({ every: "1h", run: "x", ...context }, path);
  const parsed = await parseSpecDocument(`#\n${JSON.stringify(fields).replace('"VALUE"', yaml)}`);
  if (!parsed.ok) throw new Error(parsed.error.sentence);
  const { value, written } = canonicalDocument(parsed.value);
  const find = () => Promise.resolve({ ok: false, error: { kind: "refused" } } as never);
  const schedule = await readSchedule("s", value, { written, find });
  // The source keeps the form that was written.
  return schedule.ok ? { ...schedule.value, source: undefined } : null;
}

/** Expects `short` to mean the same as `long` wherever that is valid, and returns those fields. */
async function compared(slots: readonly Slot[], forms: readonly (readonly [string, string])[]) {
  const accepted = new Set<string>();
  for (const { path } of slots) {
    for (const [long, short] of forms) {
      const expected = await read(path, long);
      if (expected === null) continue;
      accepted.add(path.join("."));
      expect(await read(path, short), `${path.join(".")}: ${short}`).toEqual(expected);
    }
  }
  return [...accepted];
}

test("a number means the text that was written, wherever that text is accepted", async () => {
  const texts = ["1", "077", ...(runsTier("ci") ? ["3.10", "1e3", "12345678901234567890"] : [])];
  const forms = texts.map((text) => [`"${text}"`, text] as const);

  const accepted = await compared(
    SLOTS.filter(({ isList }) => !isList),
    forms,
  );

  expect(accepted).toContainValues([
    "gpus",
    "user",
    "umask",
    "env.a",
    "command.0",
    "needs.0",
    "require.a",
    "jobs.a.labels.a",
    "parameters.0.choices.0",
  ]);
});

test("one value means a list of it, except for arguments", async () => {
  const values = ["a", "1", "3.10", "2026-12-25", "/dev/a", "/a:/b", "command"];
  const lists = SLOTS.filter(({ path, isList }) => isList && !/command|entrypoint/.test(`${path}`));

  const accepted = await compared(
    lists,
    values.map((text) => [`[${text}]`, text] as const),
  );

  expect(accepted).toContainValues([
    "needs",
    "except",
    "artifacts",
    "volumes",
    "secrets",
    "devices",
    "retries.on_exit",
    "array.items",
    "array.only",
    "jobs.a.reserve",
  ]);
  expect(await read(["command"], "ls")).toBeNull();
  expect(await read(["entrypoint"], "ls")).toBeNull();
});

test.each([
  [
    { "x-a": 1, run: "x", retries: { "x-b": 1 } },
    { run: "x", retries: {} },
  ],
  [{ run: "x", labels: { "x-team": "a" } }, null],
  [{ schedules: { "x-ray": { jobs: { "x-y": {} } } }, resources: { "x-db": 1 } }, null],
  [{ run: "x", array: { items: "${list}" } }, null],
])("drops free keys, but no names or placeholders: %j", (value, expected) => {
  const document = canonicalDocument({ value, written: () => null, lineOf: () => 0 });

  expect(document.value).toEqual(expected ?? value);
});
