import { expect, test } from "bun:test";
import { err, ok } from "../../lib/result.ts";
import { nlError } from "../../model/error-code.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { runParameters } from "../../model/jobs/run-parameters.ts";
import { readSchedule, renderSource } from "../../schedules/documents/read-schedule.ts";
import { parseSpecDocument } from "../jobs/spec-document.ts";
import { placedError, type TemplateTypeError, templatesBy } from "../templates/typed-jobs.ts";
import { readFlow, readSampleFlow } from "./read-flow.ts";

const TEMPLATES: Readonly<Record<string, object>> = {
  long: { run: "v".repeat(20_000) },
  greet: {
    parameters: [{ name: "guest" }, { name: "times", type: "integer", default: 1 }],
    image: "greeter",
    run: "greet ${guest} ${times}",
  },
  chooser: { parameters: [{ name: "x" }], run: "true", upload: "${x}" },
  shell: { entrypoint: ["sh", "-c"], command: ["true"] },
  release: {
    parameters: [{ name: "tag" }, { name: "channel", default: "beta" }],
    defaults: { retries: 1 },
    jobs: { build: { command: ["build", "${tag}", "${channel}"] } },
  },
};

const find = templatesBy((name) => {
  const template = TEMPLATES[name];
  return Promise.resolve(
    template === undefined
      ? err(nlError("not_found", `template ${name} not found`))
      : ok({ definition: JSON.stringify(template), version: 3 }),
  );
});

async function parse(text: string) {
  const document = await parseSpecDocument(text);
  if (!document.ok) throw new Error(document.error.sentence);
  return document.value;
}

function failure(error: TemplateTypeError): Error {
  if (error.kind === "refused") return new Error(error.error.message);
  const { field, message } = placedError(error);
  return new Error(`${field}: ${message}`);
}

type Jobs = readonly { readonly name: string; readonly spec: JobSpec }[];

const byName = (jobs: Jobs) => Object.fromEntries(jobs.map(({ name, spec }) => [name, spec]));

async function steps(text: string, given: Record<string, string> = {}) {
  const { value, written } = await parse(text);
  const flow = await readFlow(value, { written, find, given });
  if (!flow.ok) throw failure(flow.error);
  return byName(flow.value.jobs);
}

async function schedule(text: string) {
  const { value, written } = await parse(text);
  const read = await readSchedule("s", value, { written, find });
  if (!read.ok) throw failure(read.error);
  return read.value;
}

test("a value is data in every step, and a number where the field needs one", async () => {
  const text = `
parameters: [{name: region}, {name: tries, type: integer, default: 2}]
defaults: {image: "etl:\${tries}", retries: "\${tries}"}
jobs: {load: {run: "load \${region} \${HOME}"}}
finally: {clean: {command: [rm, "\${region}"]}}`;
  const region = "a'; reboot ${tries}";

  const { load, clean } = await steps(text, { region });

  expect(load?.command.at(-1)).toBe('load "${NL_PARAM_region}" ${HOME}');
  expect(clean).toMatchObject({ command: ["rm", region], image: "etl:2", retries: { count: 2 } });
  expect([load, clean].map((spec) => spec && runParameters(spec))).toEqual([
    { region, tries: "2" },
    { region, tries: "2" },
  ]);
});

test("without parameters, ${…} is ordinary text", async () => {
  const { a } = await steps("jobs: {a: {command: [echo, '${x}']}}");

  expect(a?.command).toEqual(["echo", "${x}"]);
  expect(a?.env).toEqual({});
});

test("an approval without a command has no outputs", async () => {
  const { gate, ship } = await steps(`
defaults: {outputs: required}
jobs: {gate: {approve: "Go?"}, ship: {approve: "Go?", run: ship}}`);

  expect([gate?.outputs, ship?.outputs]).toEqual(["", "required"]);
});

test("a step overrides its template, which overrides the defaults", async () => {
  const { own, typed } = await steps(`
defaults:
  image: base
  run: "true"
  env: {A: a, B: b}
  resources: {cpu: 2}
  retries: {count: 1, backoff: 7s}
jobs:
  own: {command: [x], env: {B: c}, resources: {memory: 1Gi}, retries: 3}
  typed: {type: greet, parameters: {guest: you}}`);

  expect(own).toMatchObject({
    image: "base",
    command: ["x"],
    env: { A: "a", B: "c" },
    resources: { cpuMillis: 2_000, memoryBytes: 2 ** 30 },
    retries: { count: 3, backoffMillis: 7_000 },
  });
  expect(typed).toMatchObject({ image: "greeter", env: { A: "a" }, retries: { count: 1 } });
});

test("a step passes a parameter on to its template", async () => {
  const text = `
parameters: [{name: guest}, {name: n, type: integer}]
jobs: {a: {type: greet, parameters: {guest: "dear \${guest}", times: "\${n}"}}}`;

  const { a } = await steps(text, { guest: "${n}", n: "4" });

  expect(a?.env).toMatchObject({ NL_PARAM_guest: "dear ${n}", NL_PARAM_times: "4" });
});

test("a flow names a template with jobs, whose values can still be overridden", async () => {
  const text = "{type: release, parameters: {tag: 3.10, channel: rc}, defaults: {image: b}}";

  const { build } = await steps(text, { channel: "stable" });

  expect(build).toMatchObject({
    command: ["build", "3.10", "stable"],
    image: "b",
    retries: { count: 1 },
    labels: { "nl.template": "release", "nl.template-version": "3" },
  });
});

const X = "parameters: [{name: x, default: a}]\n";

test.each([
  [`${X}jobs: {a: {run: "sh -c \${x}"}}`, "jobs.a.run: has ${x} where sh would evaluate"],
  [
    `${X}defaults: {entrypoint: [sh, -c]}\njobs: {a: {command: ["\${x}"], entrypoint: [perl, -e]}}`,
    "jobs.a.command.0: has ${x} where perl would evaluate",
  ],
  [
    `${X}defaults: {entrypoint: [perl, -e]}\njobs: {a: {command: ["\${x}"]}}`,
    "jobs.a.command.0: has ${x} where perl would evaluate",
  ],
  [`${X}jobs: {a: {type: shell, command: ["eval \${x}"]}}`, "jobs.a.command.0: has ${x} where"],
  [`${X}jobs: {a: {type: greet, payload: "echo \${x}"}}`, "jobs.a.payload: has ${x} inside"],
  [`${X}jobs: {a: {run: x, image: "\${y}"}}`, "jobs.a.image: uses the undefined parameter"],
  ["parameters: [{name: x}]\njobs: {a: {run: x}}", "x: is required"],
  ["parameters: {x: 1}\njobs: {a: {run: x}}", "parameters: must be a list of declarations"],
  ["defaults: {imge: x}\njobs: {a.b: {run: x}}", "defaults.imge: is not a field"],
  ["defaults: {timeout: 1m}\njobs: {a: {run: x, timeout: soon}}", "jobs.a.timeout: "],
  ["defaults: {after: a}\njobs: {a: {run: x}}", "defaults.after: cannot be the same"],
  ["defaults: [x]\njobs: {a: {run: x}}", "defaults: must be a mapping"],
  ["jobs: {a: {type: release}}", "jobs.a.type: template release is a flow"],
  ["type: greet", "type: template greet has a single job"],
  ["{type: release, parameters: {tga: 1}}", "parameters.tga: is not a parameter"],
])("rejects %s", async (text, sentence) => {
  expect(await steps(text).catch(String)).toContain(sentence);
});

test("rejects a value for a flow that declares no parameters", async () => {
  const rejection = await steps("jobs: {a: {run: x}}", { x: "1" }).catch(String);

  expect(rejection).toContain("x: is not a parameter of this flow");
});

test("a schedule's source renders the same jobs, and others with other values", async () => {
  const { source = "", jobs } = await schedule(`
every: 1h
timeout: 3h
parameters: [{name: guest, default: me}]
jobs:
  a: {type: greet, parameters: {guest: 3.10}}
  b: {command: [echo, "\${guest}"]}
finally: {c: {run: "true"}}`);

  const same = await renderSource({ name: "s", source }, {});
  const other = await renderSource({ name: "s", source }, { guest: "you" });

  expect(same.ok && same.value.schedule.jobs).toEqual(jobs);
  expect(other.ok && byName(other.value.schedule.jobs)).toMatchObject({
    a: { env: { NL_PARAM_guest: "3.10" } },
    b: { command: ["echo", "you"] },
  });
});

test("without jobs, parameters and timeout belong to the schedule's only job", async () => {
  const read = await schedule("{every: 1h, type: greet, parameters: {guest: you}, timeout: 1m}");

  expect(read.source).toBeUndefined();
  expect(read.jobs).toMatchObject([
    { spec: { timeoutMillis: 60_000, flowTimeoutMillis: 0, env: { NL_PARAM_guest: "you" } } },
  ]);
});

test.each([
  ["parameters: [{name: x}], jobs: {a: {run: x}}", "parameters: x has no value for scheduled runs"],
  ["type: release", "parameters: tag has no value for scheduled runs"],
  ["parameters: [{name: x}], run: x", "parameters: can be declared only next to jobs"],
  ["parameters: {x: 1}, run: x", "parameters: requires type or jobs"],
  ["defaults: {image: x}, run: x", "defaults: requires jobs"],
])("rejects a schedule with %s", async (fields, sentence) => {
  expect(await schedule(`{every: 1h, ${fields}}`).catch(String)).toContain(sentence);
});

test("a sample that every step rejects does not take one reading for each", async () => {
  const step = { type: "shell", timeout: "${limit}" };
  const jobs = Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`s${at}`, step]));
  let lookups = 0;
  const counted: typeof find = (name) => {
    lookups += 1;
    return find(name);
  };

  const document = { parameters: [{ name: "limit" }], jobs };
  const sample = await readSampleFlow(document, { written: () => null, find: counted });

  expect(sample.ok && sample.value?.jobs.length).toBe(100);
  expect(lookups).toBeLessThanOrEqual(400);
});

test("unsafe_placeholders applies only to the step that has it", async () => {
  const first =
    'parameters: [{name: x, default: y}]\njobs:\n  a: {run: "eval ${x}", unsafe_placeholders: true}';

  const both = steps(`${first}\n  b: {run: "eval \${x}"}`);

  expect(await both.catch(String)).toContain("jobs.b.run");
  expect(Object.keys(await steps(first))).toEqual(["a"]);
});

test("counts the steps before it expands them", async () => {
  const many = Array.from({ length: 257 }, (_, at) => `s${at}: {type: unknown}`).join(", ");

  expect(await steps(`jobs: {${many}}`).catch(String)).toContain("at most 256 entries, not 257");
});

test("a default that a step replaces does not count towards the size of the flow", async () => {
  const many = Array.from({ length: 250 }, (_, at) => `s${at}: {run: x}`).join(", ");

  const flow = steps(`defaults: {run: ${"v".repeat(20_000)}}\njobs: {${many}}`);

  expect(Object.keys(await flow)).toHaveLength(250);
});

test("a template's script that a step replaces does not count either", async () => {
  const many = Array.from({ length: 80 }, (_, at) => `s${at}: {type: long, run: x}`).join(", ");

  expect(Object.keys(await steps(`jobs: {${many}}`))).toHaveLength(80);
});

test("stops expanding a small document that would become a huge one", async () => {
  const parameters = `parameters: [{name: x, default: ${"v".repeat(20_000)}}]`;
  const many = Array.from({ length: 250 }, (_, at) => `s${at}: {run: x}`).join(", ");

  const repeated = steps(`${parameters}\njobs: {a: {command: ["${"${x}".repeat(100)}"]}}`);
  const copied = steps(`${parameters}\njobs: {${many}}`);

  expect(await repeated.catch(String)).toContain("is too large with these parameter values");
  expect(await copied.catch(String)).toContain("jobs: is too large");
});

test("parameters work in array, notify and the flow's timeout", async () => {
  const text = `
parameters:
  - {name: n, type: integer, default: 2}
  - {name: on, type: boolean, default: true}
  - {name: list, type: json}
timeout: \${n}h
notify: {to: command, stderr: "\${n}"}
jobs:
  short: {run: x, array: "\${n}", files: {/work/f: {text: x, executable: "\${on}"}}}
  long:
    run: x
    array: {count: 9, max_parallel: "\${n}", max_failures: "\${n}", only: ["\${n}"]}
    notify: [{to: command, stderr: "\${on}"}]
  listed: {command: [echo, "{}"], array: {items: "\${list}", placeholders: "\${on}"}}`;

  const { short, long, listed } = await steps(text, { n: "3", list: '["${n}", 3.10, {"a": 1}]' });

  expect(short).toMatchObject({
    array: { count: 3 },
    notify: [{ stderr: 3 }],
    files: [{ executable: true }],
    flowTimeoutMillis: 3 * 3_600_000,
  });
  expect(long).toMatchObject({
    array: { maxParallel: 3, maxFailures: 3, only: [3] },
    notify: [{ stderr: 10 }],
  });
  expect(listed?.array).toMatchObject({ items: ["${n}", "3.10", '{"a":1}'], placeholders: true });
});

test("a value is not searched for the placeholder of an item", async () => {
  const text = `${X}jobs: {a: {command: [echo, "\${x}", "{}"], array: {items: [i], placeholders: true}}}`;

  expect(await steps(text, { x: "a{.}" }).catch(String)).toContain("x: must not contain {.}");
});

test.each([
  ['jobs: {a: {run: x, upload: "${x}"}}', "jobs.a.upload"],
  ['defaults: {upload: "${x}"}\njobs: {a: {run: x}}', "defaults.upload"],
  ['jobs: {a: {run: x, array: {count: 1, items_hash: "${x}"}}}', "jobs.a.array.items_hash"],
  ['jobs: {a: {type: "${x}"}}', "jobs.a.type"],
  ['jobs: {a: {run: x, unsafe_placeholders: "${x}"}}', "jobs.a.unsafe_placeholders"],
  ['timezone: "${x}"\njobs: {a: {run: x}}', "timezone"],
])("a field that takes no parameter is reported: %s", async (fields, field) => {
  const rejection = await schedule(`every: 1h\n${X}${fields}`).catch(String);

  expect(rejection).toContain(`${field}: has \${x}, but this field takes no parameter`);
});

test("a value cannot select the upload of a template", async () => {
  const text = `jobs: {a: {type: chooser, parameters: {x: ${"a".repeat(64)}}}}`;

  expect(await steps(text).catch(String)).toContain("upload: has ${x}, but this field takes no");
});
