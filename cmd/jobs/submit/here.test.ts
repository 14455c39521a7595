import { afterEach, beforeEach, expect, test } from "bun:test";
import { parseJobSpec } from "../../../engine/documents/jobs/parse-job-spec.ts";
import { plainSpec } from "../../../engine/documents/jobs/plain-spec.ts";
import { Invocation } from "../../cli/invocation.ts";
import { hereFlag, withHere } from "./here.ts";

let original = 0;
beforeEach(() => {
  original = process.umask(0o027);
});
afterEach(() => void process.umask(original));

const given = (flags: Readonly<Record<string, boolean>>): Invocation =>
  new Invocation({ flags: new Map(Object.entries(flags)), positionals: [], command: [] });

const located = (document: unknown, flags = {}) =>
  withHere(document, "/srv/job.yaml", { invocation: given(flags), world: { env: {} } });

const JOB = plainSpec(["true"]);

test("--here passes the caller's umask, unless the job has its own", () => {
  const change = hereFlag(given({ here: true }), {});

  expect(change(JOB).umask).toBe("027");
  expect(change({ ...JOB, here: "/srv" }).umask).toBe("027");
  expect(change({ ...JOB, here: "/srv", umask: "022" }).umask).toBe("022");
  expect(hereFlag(given({}), {})(JOB).umask).toBe("");
});

test("the default umask is not stored", async () => {
  process.umask(0o022);

  expect(hereFlag(given({ here: true }), {})(JOB).umask).toBe("");
  expect(await located({ run: "true", here: "." })).not.toHaveProperty("umask");
});

test("each job of a file gets the caller's umask, unless it or its defaults set one", async () => {
  const jobs = { a: { run: "true" }, b: { run: "true", umask: "002" } };
  const inherited = { jobs: { a: { umask: "027" }, b: { umask: "002" } } };

  const withDefault = await located({ defaults: { umask: "007" }, jobs }, { here: true });

  expect(await located({ jobs }, { here: true })).toMatchObject(inherited);
  expect(await located({ schedules: { s: { jobs } } }, { here: true })).toMatchObject({
    schedules: { s: inherited },
  });
  expect(await located({ defaults: { here: "." }, jobs })).toHaveProperty("defaults.umask", "027");
  expect(withDefault).not.toHaveProperty("jobs.a.umask");
});

test("a file that names its machine is submitted unchanged", async () => {
  const printed = { run: "true", here: "/srv", machine: "desk" };

  expect(await located(printed)).toEqual(printed);
});

test.each([{ umask: "77" }, { umask: "088" }, { umask: "u=rwx" }, { umask: 77 }, { here: "" }])(
  "a umask is rejected with %j",
  (fields) => {
    const parsed = parseJobSpec({ run: "true", here: "/srv", umask: "077", ...fields });

    expect(parsed).toMatchObject({ error: { field: "umask" } });
  },
);

test("a step lists the values that it took from the caller, and none that were written", async () => {
  const jobs = { a: { run: "true" }, b: { run: "true", umask: "002", env: { TZ: "UTC" } } };
  const context = { invocation: given({}), world: { env: { PATH: "/bin", TZ: "CET" } } };

  const flow = await withHere({ defaults: { here: "." }, jobs }, "/srv/flow.yaml", context);

  expect(flow).toMatchObject({
    jobs: {
      a: { labels: { "nl.from-caller": "PATH,TZ,umask" } },
      b: { labels: { "nl.from-caller": "PATH" } },
    },
  });
});
