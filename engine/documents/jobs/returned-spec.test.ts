import { expect, test } from "bun:test";
import { Job } from "../../../proto/gen/nl/v1/jobs.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import type { Values } from "../../model/job-fields/field.ts";
import { JOB_FIELDS } from "../../model/job-fields/job-fields.ts";
import { fieldChanges } from "../../model/job-fields/same-work.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { jobRecord } from "../../records/job-record.ts";
import { parseJobSpec } from "./parse-job-spec.ts";
import { returnedJobFile } from "./returned-spec.ts";

const HASH = "a".repeat(64);
const JOB = "0123456789ab";

/** Numbers, choices and booleans are covered by job-fields.test.ts. */
const FILES: readonly Values[] = [
  { name: "a b", image: "alpine:3", env: { A: "" }, labels: { a: "b" }, entrypoint: [""] },
  { image: "", driver: "auto", timeout: "1h", on_lost: "rerun", resources: { memory: "256Mi" } },
  { workdir: "/work/a", user: "1:2", stdin: { base64: "/w==" }, upload: HASH, description: "d" },
  { files: { "/work/a": "", "/work/b": { text: "b", executable: true } }, artifacts: ["*"] },
  { volumes: ["data:/data:ro"], secrets: ["a", "b:B"], devices: ["/dev/fuse"], gpus: "all" },
  { reserve: { licence: 2 }, require: { a: "b" }, prefer: ["c=d"], approve: "Go?" },
  { here: "/src", machine: "m", umask: "077", timeout: "1h", resources: { cpu: 0.5, pids: 128 } },
  { result: "r.json", retries: { count: 1, on_exit: [3] }, concurrency: "a" },
  { result: { from: "stdout" }, concurrency: { key: "a", overlap: "replace" } },
  {
    result: { from: "stdout", format: "text" },
    after: [JOB, { job: "0123456789ac", when: "any" }],
  },
  { notify: ["command", { to: "https://a.example/x", format: "slack", stderr: 5, secret: "s" }] },
  { array: { count: 9, only: [2, 5], max_parallel: 2, max_failures: 1 } },
  { array: { items: ["a", ""], placeholders: true } },
  { array: { items: ["a", "b"], batch: 2 } },
  { array: { count: 2, items_hash: HASH } },
  { array: { items_from: JOB }, after: [JOB] },
  { array: { all_nodes: true } },
];

function record(file: Values, more: Partial<Job> = {}) {
  const parsed = parseJobSpec({ run: "true", ...file });
  if (!parsed.ok) throw new Error(`${parsed.error.field} ${parsed.error.message}`);
  const spec = SpecMessage.decode(SpecMessage.encode(specToMessage(parsed.value)).finish());
  const returned = jobRecord({ ...Job.create(), id: JOB, spec, ...more });
  return { parsed, returned: JSON.parse(JSON.stringify(returned)) as Values & { spec: Values } };
}

function submit(document: Values): ReturnType<typeof parseJobSpec> {
  const file = returnedJobFile(document);
  return file.ok ? parseJobSpec(file.value) : file;
}

test.each(FILES.map((file) => [file]))(
  "a returned spec or record gives the same job: %j",
  (file) => {
    const { parsed, returned } = record(file);

    expect(submit(returned.spec)).toEqual(parsed);
    expect(submit(returned)).toEqual(parsed);
  },
);

test("the files above have every field with its own syntax", () => {
  const used = new Set(["command", ...FILES.flatMap(Object.keys)]);
  const custom = Object.values(JOB_FIELDS).flatMap((one) =>
    one.type === "custom" && "name" in one ? one.name : [],
  );

  expect(custom.filter((name) => !used.has(name))).toEqual([]);
});

test("a spec of an earlier version gets defaults for the fields that it lacks", () => {
  const { parsed, returned } = record({});
  const { approve: _, lostAfterMillis: __, ...earlier } = returned.spec;

  expect(submit(earlier)).toEqual(parsed);
});

test("what would become another job than it reads is rejected", () => {
  const { returned } = record({});
  const element = record({ array: { items: ["a"], placeholders: true } }, { array: JOB }).returned;
  const wrong: Readonly<Record<string, Values>> = {
    definition: { ...returned, definition: { run: "false" } },
    timeout: { ...returned.spec, timeout: "2h" },
    interactive: { ...returned.spec, interactive: true },
    "the job": element,
  };

  for (const [field, document] of Object.entries(wrong)) {
    expect(submit(document)).toMatchObject({ error: { field } });
  }
  expect(submit(element.spec)).toMatchObject({ ok: false });
});

test.each(FILES.map((file) => [file]))(
  "adding or removing these fields is the same change of a step's work: %j",
  (file) => {
    const [plain, other] = [record({}).parsed.value, record(file).parsed.value];
    const hasWork = Object.entries(JOB_FIELDS).some(
      ([key, { changesWork }]) =>
        changesWork && !Bun.deepEquals(plain[key as keyof JobSpec], other[key as keyof JobSpec]),
    );

    const added = fieldChanges(plain, other);

    expect(added.length > 0).toBe(hasWork);
    expect(fieldChanges(other, plain).toSorted()).toEqual(added.toSorted());
    expect(fieldChanges(other, other)).toEqual([]);
  },
);
