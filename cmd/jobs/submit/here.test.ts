import { afterEach, beforeEach, expect, test } from "bun:test";
import { parseJobSpec } from "../../../engine/documents/jobs/parse-job-spec.ts";
import { plainSpec } from "../../../engine/documents/jobs/plain-spec.ts";
import type { Args } from "../../cli/args.ts";
import { hereFlag, withHere } from "./here.ts";
import { specFlags } from "./spec-flags.ts";

let original = 0;
beforeEach(() => {
  original = process.umask(0o027);
});
afterEach(() => void process.umask(original));

const given = (flags: Readonly<Record<string, boolean | string[]>>): Args => ({
  ...flags,
  positionals: [],
  jobCommand: [],
});

function callerWith(env: Readonly<Record<string, string>>) {
  const printed: string[] = [];
  return { env, printed, err: (text: unknown) => void printed.push(String(text)) };
}

const located = (document: unknown, flags = {}) =>
  withHere(document, "/srv/job.yaml", { args: given(flags), world: callerWith({}) });

const JOB = plainSpec(["true"]);

test("--here passes the caller's umask, unless the job has its own", () => {
  const change = hereFlag(given({ here: true }), callerWith({}));

  expect(change(JOB).umask).toBe("027");
  expect(change({ ...JOB, here: "/srv" }).umask).toBe("027");
  expect(change({ ...JOB, here: "/srv", umask: "022" }).umask).toBe("022");
  expect(hereFlag(given({}), callerWith({}))(JOB).umask).toBe("");
});

test("the default umask is not stored", async () => {
  process.umask(0o022);

  expect(hereFlag(given({ here: true }), callerWith({}))(JOB).umask).toBe("");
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
  const context = { args: given({}), world: callerWith({ PATH: "/bin", TZ: "CET" }) };

  const flow = await withHere({ defaults: { here: "." }, jobs }, "/srv/flow.yaml", context);

  expect(flow).toMatchObject({
    jobs: {
      a: { labels: { "nl.from-caller": "PATH,TZ,umask" } },
      b: { labels: { "nl.from-caller": "PATH" } },
    },
  });
});

const PROXIES = { https_proxy: "http://proxy.test:3128", NO_PROXY: ".test" };

test.each(["http://ann:hunter2@proxy.test", "ann:hunter2@proxy.test:3128"])(
  "--here passes proxy variables, and names --secret once for %s",
  async (ALL_PROXY) => {
    const world = callerWith({ ...PROXIES, ALL_PROXY });
    const args = given({ here: true });

    const spec = specFlags(args, world)(JOB);
    const job = await withHere({ run: "true" }, "/srv/job.yaml", { args, world });

    for (const one of [spec, job]) expect(one).toHaveProperty("env", PROXIES);
    expect(world.printed).toEqual([expect.stringContaining("--secret proxy:ALL_PROXY")]);
    expect(world.printed.join()).not.toContain("hunter2");
  },
);

test("a submission that sets a proxy itself takes none from the shell", async () => {
  const world = callerWith({ ...PROXIES, ALL_PROXY: "ann:hunter2@proxy.test" });
  const secrets = ["proxy:https_proxy"];
  const args = given({ here: true, secret: secrets });
  const flow = { defaults: { here: "." }, jobs: { a: { run: "true", secrets } } };

  const spec = specFlags(args, world)(JOB);
  const job = await withHere({ run: "true" }, "/job.yaml", { args, world });
  const steps = await withHere(flow, "/flow.yaml", { args: given({}), world });

  expect(JSON.stringify([spec, job, steps])).not.toMatch(/proxy\.test|NO_PROXY/);
  expect(world.printed).toEqual([]);
});

test("names the variables of a conda environment that the job does not get", async () => {
  const env = {
    CONDA_PREFIX: "/opt/geo",
    CONDA_EXE: "/opt/geo/bin/conda",
    PATH: "/opt/geo/bin:/bin",
    GDAL_DATA: "/opt/geo/share/gdal",
    JAVA_HOME: "/opt/geo",
    CFLAGS: "-O2 -I/opt/geo/include",
    PROJ_DATA: "/opt/geo/share/proj",
    OTHER: "/opt/geology",
  };
  const [byFlag, byFile, sandboxed] = [callerWith(env), callerWith(env), callerWith(env)];
  const file = { run: "true", here: ".", env: { PROJ_DATA: "x" } };

  const spec = specFlags(given({ here: true, env: ["PROJ_DATA"] }), byFlag)(JOB);
  await withHere(file, "job.yaml", { args: given({}), world: byFile });
  specFlags(given({}), sandboxed)(JOB);

  expect(byFlag.printed.join()).toContain("not get CFLAGS, GDAL_DATA, JAVA_HOME, which");
  expect(byFlag.printed.join()).toContain("-e CFLAGS -e GDAL_DATA -e JAVA_HOME");
  expect([byFile.printed, sandboxed.printed]).toEqual([byFlag.printed, []]);
  expect(spec.env).not.toHaveProperty("GDAL_DATA");
});

test("names the search paths for libraries that the job does not get", () => {
  const env = { R_LIBS_USER: "/r", PYTHONPATH: "/py", LD_LIBRARY_PATH: "/lib", R_LIBS: "" };
  const [here, sandboxed] = [callerWith(env), callerWith(env)];

  specFlags(given({ here: true, env: ["LD_LIBRARY_PATH"] }), here)(JOB);
  specFlags(given({}), sandboxed)(JOB);

  expect(here.printed.join()).toContain("add -e PYTHONPATH -e R_LIBS_USER, or");
  expect(sandboxed.printed).toEqual([]);
});
