import { expect, test } from "bun:test";
import { ok } from "../../lib/result.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { readSchedule, renderSource } from "../../schedules/documents/read-schedule.ts";
import { readFlow } from "../flows/read-flow.ts";
import { readYaml } from "../yaml/yaml-document.ts";
import { templatesBy } from "./typed-jobs.ts";
import { withWrittenValues } from "./written-values.ts";

const ID = "1234567890123456789";

function parse(text: string) {
  const document = readYaml(text);
  if (!document.ok) throw new Error(document.error.sentence);
  return document.value;
}

function stored(text: string): string {
  const { value, written } = parse(text);
  return JSON.stringify(withWrittenValues(value, written));
}

const FLOW = `
parameters:
  - {name: json, type: json, default: {id: ${ID}, more: [+1.50, .5, 007, 0x${BigInt(ID).toString(16)}]}}
  - {name: big, type: integer, default: ${ID}}
  - {name: small, type: integer, default: 1e3}
  - {name: number, type: number, default: 0.10}
  - {name: text, default: 007}
  - {name: quote, default: '"'}
defaults: {parameters: {shared: 3.10}}
jobs:
  a:
    type: job
    parameters: {nested: {id: ${ID}, quote: "\${quote}"}}
    payload: [${ID}]
    array: {items: [3.10, ${ID}]}
  b: {type: job, parameters: {nested: 0}}`;

const TEMPLATES: Readonly<Record<string, string>> = {
  flow: stored(FLOW),
  job: stored(`
parameters: [{name: shared}, {name: nested, type: json}, {name: own, type: json, default: [${ID}]}]
run: cat
array: {items: [1.0]}`),
};

const find = templatesBy((name) =>
  Promise.resolve(ok({ definition: TEMPLATES[name] ?? "", version: 1 })),
);

type Jobs = readonly { readonly spec: JobSpec }[];

async function flowJobs(text: string): Promise<Jobs> {
  const { value, written } = parse(text);
  const flow = await readFlow(value, { written, find, given: {} });
  if (!flow.ok) throw new Error(JSON.stringify(flow.error));
  return flow.value.jobs;
}

async function scheduleJobs(text: string): Promise<Jobs> {
  const { value, written } = parse(`every: 1h\n${text}`);
  const read = await readSchedule("s", value, { written, find });
  if (!read.ok) throw new Error(JSON.stringify(read.error));
  const again = await renderSource({ name: "s", source: read.value.source ?? "" }, {});
  if (!again.ok) throw new Error(JSON.stringify(again.error));
  return again.value.schedule.jobs;
}

test.each([
  ["a flow", () => flowJobs(FLOW)],
  ["a stored template", () => flowJobs("type: flow")],
  ["the source of a schedule", () => scheduleJobs(FLOW)],
  ["the source of a schedule with a template", () => scheduleJobs("type: flow")],
])("numbers keep their digits in %s", async (_, read) => {
  const [a, b] = (await read()).map(({ spec }) => spec);

  expect(a).toMatchObject({ stdin: btoa(`[${ID}]`), array: { items: ["3.10", ID] } });
  expect(b?.array?.items).toEqual(["1.0"]);
  expect(a?.env).toEqual({
    NL_PARAM_json: `{"id":${ID},"more":[1.50,0.5,7,${ID}]}`,
    NL_PARAM_big: ID,
    NL_PARAM_small: "1000",
    NL_PARAM_number: "0.10",
    NL_PARAM_text: "007",
    NL_PARAM_quote: '"',
    NL_PARAM_shared: "3.10",
    NL_PARAM_nested: `{"id":${ID},"quote":"\\""}`,
    NL_PARAM_own: `[${ID}]`,
  });
});

test("a template whose values keep their digits anyway is stored as it is", () => {
  const text = "parameters: [{name: a, type: json, default: {n: 1}}]\nresources: {cpu: 1.0}";

  expect(stored(text)).toBe(JSON.stringify(parse(text).value));
});
