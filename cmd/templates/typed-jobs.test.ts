import { expect, test } from "bun:test";
import type { Client } from "../../engine/client/client.ts";
import { parseSpecDocument } from "../../engine/documents/jobs/spec-document.ts";
import { ok } from "../../engine/lib/result.ts";
import type { ScheduleDefinition } from "../../engine/schedules/model/schedule.ts";
import { resourcesIn, templatesIn } from "../apply/read-resources.ts";

const TEMPLATES = `
templates:
  greet:
    parameters: [{name: who}, {name: version, default: "1"}]
    command: [echo, "\${who}", "\${version}"]
    env: {A: a, B: b}
schedules:
`;

/** The schedules of a file that defines its own templates, so no cluster is needed. */
const schedulesOf = (text: string): Promise<unknown> => typed(`${TEMPLATES}${text}`);

/** The jobs of the file's last schedule. */
async function typed(text: string): Promise<unknown> {
  const document = await parseSpecDocument(text);
  if (!document.ok) throw new Error(document.error.sentence);
  const source = { file: "f.yaml", document: document.value };
  const resources = await resourcesIn(
    source,
    templatesIn([source], () => Promise.reject(new Error())),
  );
  let jobs: unknown;
  const putSchedule = (schedule: ScheduleDefinition) => {
    jobs = schedule.jobs;
    return Promise.resolve(ok({}));
  };
  await resources.at(-1)?.resource.apply({ putSchedule } as unknown as Client, { takeOver: false });
  return jobs;
}

const GIVEN = { NL_PARAM_who: "it's", NL_PARAM_version: "3.10" };

test("a job gets its template's fields, and its own take precedence", async () => {
  const parameters = `parameters: {who: "it's", version: 3.10}`;

  expect(
    await schedulesOf(`  a: {every: 1h, type: greet, ${parameters}, env: {B: c}, timeout: 1m}`),
  ).toMatchObject([
    {
      spec: {
        command: ["echo", "it's", "3.10"],
        timeoutMillis: 60_000,
        env: { ...GIVEN, A: "a", B: "c" },
        labels: { "nl.template": "greet" },
      },
    },
  ]);
  expect(
    await schedulesOf(`  a: {every: 1h, jobs: {b: {type: greet, ${parameters}, run: date}}}`),
  ).toMatchObject([{ spec: { command: ["sh", "-ec", "date"], env: GIVEN } }]);
});

test("an error in a file's template is reported at the template's line", async () => {
  const schedules =
    "  a: {every: 1h, type: bad}\ntemplates:\n  bad: {parameters: {who: x}, run: date}";
  const rejection: unknown = await typed(`schedules:\n${schedules}`).catch(
    (error: unknown) => error,
  );

  expect(String(rejection)).toContain("f.yaml, line 4: templates.bad.parameters: must be a list");
});

test.each([
  ["{who: a, woh: b}", "schedules.a.parameters.woh: is not a parameter of this template"],
  ["{version: 2}", "schedules.a.parameters.who: is required"],
  ["[who]", "schedules.a.parameters: must be a mapping"],
])("parameters %s are rejected with their line", async (parameters, sentence) => {
  const rejection: unknown = await schedulesOf(
    `  a:\n    every: 1h\n    type: greet\n    parameters: ${parameters}`,
  ).catch((error: unknown) => error);

  expect(String(rejection)).toContain(`f.yaml, line 11: ${sentence}`);
});
