import { describe, expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Ajv, type ValidateFunction } from "ajv";
import { parse } from "yaml";
import { detectFileKind, KINDS } from "../../cmd/validate/file-kind.ts";
import { SCHEMA_KINDS, type SchemaKind } from "../../engine/documents/schema-files.ts";
import { fileSchema } from "../../scripts/interfaces/file-schemas.ts";
import { expectGolden } from "../support/golden-file.ts";

const root = join(import.meta.dir, "../..");

const ajv = new Ajv({ allowUnionTypes: true, code: { optimize: false } });
const validators = new Map<SchemaKind, ValidateFunction>();

/** The errors that an editor would show. */
function errorsIn(kind: SchemaKind, document: unknown): string {
  const validate = validators.get(kind) ?? ajv.compile(JSON.parse(fileSchema(kind)));
  validators.set(kind, validate);
  return validate(document) ? "" : ajv.errorsText(validate.errors);
}

describe("the JSON Schemas", () => {
  test.each([...SCHEMA_KINDS])("proto/schemas/%s.json is current (UPDATE=1 rewrites it)", (kind) =>
    expectGolden(join(root, `proto/schemas/${kind}.json`), fileSchema(kind)),
  );

  test("cover the kinds of file that nl validate checks", () => {
    expect(SCHEMA_KINDS.toSorted()).toEqual(KINDS.toSorted());
  });

  test("accept every example file of the manual", () => {
    const manual = join(root, "cmd/help");
    const pages = readdirSync(manual).filter((name) => name.endsWith(".md"));
    const examples = pages.flatMap((page) => {
      const text = readFileSync(join(manual, page), "utf8");
      const files = text.matchAll(/as\s`([^`]+)`:\n\n```yaml\n(.*?)```/gs);
      return [...files].map(([, file, body = ""]) => {
        const document: unknown = parse(body, { merge: true });
        return { where: `${page}: ${file}`, document, kind: detectFileKind(document) };
      });
    });

    const errors = examples.map(({ where, kind, document }) => [where, errorsIn(kind, document)]);

    expect(errors.filter(([, error]) => error !== "")).toEqual([]);
    expect(new Set(examples.map(({ kind }) => kind))).toEqual(new Set(SCHEMA_KINDS));
  });

  test.each<[SchemaKind, string]>([
    ["job", "{run: x, retries: 2, timeout: 1h30m, kill_grace: 0, resources: {cpu: 500m}}"],
    ["job", "{type: greet, parameters: {name: x}}"],
    ["flow", "{parameters: [{name: n}], jobs: {a: {run: x, priority: '${n}', timeout: '${n}s'}}}"],
    ["flow", "{type: release, parameters: {n: 1}, notify: command}"],
    ["template", "{parameters: [{name: n}], run: x, network: '${n}', retries: '${n}'}"],
    ["apply", "{templates: {t: {run: x}}, schedules: {s: {every: 1h, type: t, catch_up: 3}}}"],
    ["node", "{slots: '${SLOTS}', label: [a=b], roles: [server], no-campaign: true}"],
    ["node", "# nothing"],
  ])("accept the %s file %s", (kind, text) => {
    expect(errorsIn(kind, parse(text))).toBe("");
  });

  test.each<[SchemaKind, string, string]>([
    ["job", "{name: x}", "required property 'run'"],
    ["job", "{run: x, retrys: 2}", "additional properties"],
    ["job", "{run: x, timeout: 90}", "data/timeout"],
    ["job", "{run: x, priority: 101}", "data/priority"],
    ["job", "{run: x, priority: '${n}'}", "data/priority"],
    ["job", "{run: x, resources: {memory: 1gb}}", "data/resources/memory"],
    ["job", "{run: x, env: {A: true}}", "data/env/A"],
    ["flow", "{jobs: {a: {run: x, network: nat}}}", "data/jobs/a/network"],
    ["flow", "{defaults: {needs: b}, jobs: {a: {run: x}}}", "data/defaults"],
    ["template", "{run: x, parameters: [{name: n, type: text}]}", "data/parameters/0/type"],
    ["apply", "{schedules: {s: {every: 1h, run: x, overlap: never}}}", "data/schedules/s/overlap"],
    ["node", "{slot: 4}", "additional properties"],
    ["node", "{slots: [1, 2]}", "data/slots"],
  ])("reject the %s file %s", (kind, text, error) => {
    expect(errorsIn(kind, parse(text))).toContain(error);
  });
});
