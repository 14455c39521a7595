import { describe, expect, mock, spyOn, test } from "bun:test";
import { err } from "../../lib/result.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { restricted } from "../../model/jobs/restricted.ts";
import { type Capability, capabilityLabels } from "../../model/node/driver-capabilities.ts";
import type { DriverStatus } from "../../platform/task-host.ts";
import { DriverLadder, type DriverPolicy } from "./driver-ladder.ts";
import type { TaskDriver } from "./task-driver.ts";

type Works = boolean | "without-image";

const job = (spec: Partial<JobSpec> = {}): JobSpec => ({
  ...SPEC_DEFAULTS,
  name: "",
  command: ["true"],
  image: "",
  env: {},
  labels: {},
  ...spec,
});

function driver(name: DriverStatus["name"], works: Works): TaskDriver {
  const status = { name, usable: works !== false, detail: works ? "" : "absent", limits: [] };
  return {
    name,
    outlivesHost: false,
    probe: async () => ({ status, runsUnnamed: works === true }),
    start: async () => err({ kind: "not-started", detail: "only chosen here" }),
    adopt: async () => null,
    remove: async () => undefined,
    sweep: async () => undefined,
  };
}

const ALLOWED: DriverPolicy = { choice: "auto", plainFor: "everyone" };

type Working = Partial<Record<DriverStatus["name"], Works>>;

function ladder(works: Working, policy = ALLOWED): DriverLadder {
  const { docker = false, unshare = false, bubblewrap = false } = works;
  const { landlock = false, plain = false } = works;
  const drivers = [
    driver("docker", docker),
    driver("unshare", unshare),
    driver("bubblewrap", bubblewrap),
    driver("landlock", landlock),
    driver("plain", plain),
  ];
  return new DriverLadder(drivers, policy);
}

const { signal } = new AbortController();

const byAlice = (spec: JobSpec) => ({ spec, principal: "user/alice" });

const ALL = { docker: true, unshare: true, bubblewrap: true, plain: true } as const;

async function chosen(steps: DriverLadder, spec: JobSpec): Promise<string> {
  const choice = await steps.choose(byAlice(spec), signal);
  return choice.ok ? choice.value.name : choice.error.kind;
}

test.each([
  ["docker when it is there", ALL, "docker"],
  ["unshare without the default image", { ...ALL, docker: "without-image" }, "unshare"],
  ["bubblewrap without unshare", { ...ALL, docker: false, unshare: false }, "bubblewrap"],
  ["Landlock without namespaces", { landlock: true, plain: true }, "landlock"],
] as const)("an ordinary job runs with %s", async (_name, works, expected) => {
  expect(await chosen(ladder(works), job())).toBe(expected);
});

test.each<[string, Working, Partial<DriverPolicy>, Partial<JobSpec>, string]>([
  ["no consent", {}, {}, {}, "not-started"],
  ["the job's", {}, {}, { driver: "plain" }, "plain"],
  ["here", {}, {}, { here: "/home" }, "plain"],
  ["the node's driver", {}, { choice: "plain" }, {}, "plain"],
  ["the fallback", {}, { hasPlainFallback: true }, {}, "plain"],
  ["the fallback, and Landlock", { landlock: true }, { hasPlainFallback: true }, {}, "landlock"],
  ["a job that needs a sandbox", { landlock: true }, {}, { driver: "process" }, "not-started"],
])("consent to run unconfined: %s", async (_name, works, policy, spec, expected) => {
  const steps = ladder({ ...works, plain: true }, { ...ALLOWED, ...policy });

  expect(await chosen(steps, job(spec))).toBe(expected);
});

test("a job that lacks only consent gets no list of the other drivers' errors", async () => {
  const rejection = await ladder({ plain: true }).choose(byAlice(job()), signal);

  expect(rejection).toMatchObject({
    error: { detail: expect.stringMatching(/^this node has no sandbox.*nl up --driver plain/) },
  });
});

test("a node reports that it lacks consent, so that jobs avoid it", async () => {
  const labels = async (works: Working, hasPlainFallback: boolean) =>
    capabilityLabels(await ladder(works, { ...ALLOWED, hasPlainFallback }).statuses());

  expect(await labels({ plain: true }, false)).toEqual({ "nl.lacks/plain": "confinement" });
  expect(await labels({ plain: true }, true)).toEqual({});
  expect(await labels({ plain: true, landlock: true }, false)).toEqual({});
});

test("a job from before the upgrade stays unconfined, unless there is a sandbox", async () => {
  const former = { ...byAlice(job()), mayBeUnconfined: true } as const;
  const choose = (works: Working) => ladder(works).choose(former, signal);

  expect(await choose({ landlock: true, plain: true })).toMatchObject({ value: { name: "plain" } });
  expect(await choose({ unshare: true, plain: true })).toMatchObject({
    value: { name: "unshare" },
  });
});

test("plain is never chosen where it is not allowed", async () => {
  const works = { docker: false, unshare: false, bubblewrap: false, plain: true };
  const steps = ladder(works, { choice: "auto", plainFor: "nobody" });

  const rejection = await steps.choose(byAlice(job()), signal);

  expect(rejection).toMatchObject({ ok: false, error: { kind: "not-started" } });
  expect(await chosen(steps, job({ driver: "plain" }))).toBe("not-started");
});

test("a job that names an image never falls back", async () => {
  const steps = ladder({ ...ALL, docker: false });

  expect(await chosen(steps, job({ image: "python:3" }))).toBe("no-docker");
  expect(await chosen(steps, job({ image: "python:3", driver: "process" }))).toBe("not-started");
});

test("a named image needs no default image", async () => {
  const steps = ladder({ ...ALL, docker: "without-image" });

  expect(await chosen(steps, job({ image: "python:3" }))).toBe("docker");
  expect(await chosen(steps, job({ driver: "docker" }))).toBe("no-image");
});

test("the node's driver setting restricts the job's", async () => {
  const steps = ladder(ALL, { choice: "process", plainFor: "everyone" });

  expect(await chosen(steps, job())).toBe("unshare");
  expect(await chosen(steps, job({ driver: "docker" }))).toBe("no-docker");
  expect((await steps.statuses()).map(({ usable }) => usable)).toEqual([
    false,
    true,
    true,
    false,
    false,
  ]);
});

test("if no driver works, the error gives the reason for each", async () => {
  const steps = ladder({ plain: false }, { ...ALLOWED, hasPlainFallback: true });

  const rejection = await steps.choose(byAlice(job()), signal);

  expect(rejection.ok ? "" : rejection.error.detail).toContain("docker: absent; unshare: absent");
});

describe("a Docker daemon that is restarting", () => {
  /** Successive probes return the values in `checks`, then keep returning the last one. */
  function restarting(checks: readonly boolean[], policy = ALLOWED): DriverLadder {
    const left = [...checks];
    const probe = () =>
      driver("docker", left.length > 1 ? left.shift() === true : checks.at(-1) === true).probe();
    return new DriverLadder(
      [{ ...driver("docker", true), probe }, driver("unshare", true)],
      policy,
    );
  }

  test("is awaited by a job that needs it", async () => {
    const steps = restarting([true, false, true]);
    await steps.statuses();

    expect(await chosen(steps, job({ image: "python:3" }))).toBe("docker");
  });

  test("is not awaited by a cancelled job", async () => {
    const steps = restarting([true, false]);
    await steps.statuses();

    const choice = await steps.choose(byAlice(job({ image: "python:3" })), AbortSignal.abort());

    expect(choice).toMatchObject({ ok: false, error: { kind: "no-docker" } });
  });

  test("lets other jobs fall back as soon as the node reports it missing", async () => {
    const steps = restarting([true, false]);
    await steps.statuses();

    const choice = chosen(steps, job());
    await steps.statuses();

    expect(await choice).toBe("unshare");
  });

  test("is awaited if the node allows no other driver", async () => {
    const steps = restarting([true, false, true], { choice: "docker", plainFor: "everyone" });
    await steps.statuses();

    expect(await chosen(steps, job())).toBe("docker");
  });
});

test("a job falls back if the default image was removed since the last report", async () => {
  const answers: Works[] = [true];
  const probe = () => driver("docker", answers.shift() ?? "without-image").probe();
  const docker = { ...driver("docker", true), probe };
  const steps = new DriverLadder([docker, driver("unshare", true)], ALLOWED);
  await steps.statuses();

  expect(await chosen(steps, job())).toBe("unshare");
});

test("a hung Docker daemon is not probed for each job that can run without it", async () => {
  let checks = 0;
  const probe = () => {
    checks += 1;
    return driver("docker", false).probe();
  };
  const docker = { ...driver("docker", false), probe };
  const steps = new DriverLadder([docker, driver("unshare", true)], ALLOWED);

  for (let i = 0; i < 3; i++) await steps.choose(byAlice(job()), signal);

  expect(checks).toBe(1);
});

test.each<[DriverPolicy["plainFor"], boolean, boolean]>([
  ["everyone", true, true],
  ["admins", true, false],
  ["user/alice", true, false],
  ["user/bob", false, false],
  ["nobody", false, false],
])(
  "plain and Landlock for %s: alice with the admin role %p, without it %p",
  async (plainFor, asAdmin, without) => {
    const steps = ladder({ landlock: true, plain: true }, { choice: "auto", plainFor });
    const runs = async (spec: JobSpec) => (await steps.choose(byAlice(spec), signal)).ok;

    for (const spec of [job({ driver: "plain" }), job()]) {
      expect([await runs(spec), await runs(restricted(spec))]).toEqual([asAdmin, without]);
    }
  },
);

test("a job without an image uses Docker exactly when the node reports that it does", async () => {
  const answers = [false, true, false, true];
  const docker = {
    ...driver("docker", true),
    probe: () => driver("docker", answers.shift() ?? true).probe(),
  };
  const steps = new DriverLadder([docker, driver("unshare", true)], ALLOWED);
  const now = spyOn(performance, "now");
  await steps.statuses();
  now.mockReturnValue(performance.now() + 60_000);

  const beforeReport = await chosen(steps, job());
  await steps.statuses();
  const afterMissedProbe = await chosen(steps, job());
  now.mockRestore();

  expect([beforeReport, afterMissedProbe]).toEqual(["unshare", "docker"]);
});

test("does not repeat a probe that has just timed out, which would delay every response", async () => {
  const now = spyOn(performance, "now").mockReturnValue(0);
  let probeCount = 0;
  const hung = driver("bubblewrap", false);
  const probe: TaskDriver["probe"] = async () => {
    probeCount += 1;
    now.mockReturnValue(probeCount * 20_000);
    return hung.probe();
  };
  const steps = new DriverLadder([{ ...hung, probe }], ALLOWED);

  await steps.statuses();
  await steps.statuses();
  now.mockRestore();

  expect(probeCount).toBe(1);
});

describe("a sandbox whose probe timed out", () => {
  function slowLadder(onProbe: () => boolean): DriverLadder {
    const [working, failing] = [driver("unshare", true), driver("unshare", false)];
    const probe = async () =>
      onProbe() ? working.probe() : { ...(await failing.probe()), hasTimedOut: true };
    return new DriverLadder([{ ...working, probe }, driver("bubblewrap", true)], ALLOWED);
  }

  test("is probed again, and the job neither fails nor gets a weaker one", async () => {
    let probes = 0;

    const name = await chosen(
      slowLadder(() => ++probes > 2),
      job({ driver: "process" }),
    );

    expect(name).toBe("unshare");
  });

  test("is no longer probed once the start is aborted", async () => {
    const start = new AbortController();
    let probes = 0;
    const steps = slowLadder(() => {
      if (++probes === 2) start.abort();
      return false;
    });

    await steps.choose(byAlice(job({ driver: "process" })), start.signal);

    expect(probes).toBe(2);
  });
});

describe("with a Docker that failed the probe job", () => {
  const files = { artifacts: ["rows.txt"] };
  const secret = (variable: string) => ({ secrets: [{ name: "key", variable }] });

  test.each<[string, boolean, Partial<JobSpec>, Partial<DriverPolicy>, string]>([
    ["an ordinary job", true, {}, {}, "unshare"],
    ["a job with files", true, files, {}, "unshare"],
    ["a job with an image", true, { image: "python" }, {}, "docker"],
    ["a job that chooses Docker", true, { driver: "docker" }, {}, "docker"],
    ["a job with a device", true, { devices: ["/dev/fuse"] }, {}, "docker"],
    ["a job on a node that chooses Docker", true, {}, { choice: "docker" }, "docker"],
    ["a job on a node with its own image", true, {}, { defaultImage: "python" }, "docker"],
    ["a job with a secret variable", false, secret("KEY"), {}, "docker"],
    ["a job with files", false, files, { hasPlainFallback: true }, "plain"],
    ["a job with files that may not be plain", false, files, { plainFor: "nobody" }, "docker"],
  ])("chooses for %s (process sandbox: %p)", async (...row) => {
    const [, hasSandbox, spec, policy, expected] = row;
    const docker = driver("docker", true);
    const probe = async () => ({ ...(await docker.probe()), isImpaired: true });
    const drivers = [{ ...docker, probe }, driver("unshare", hasSandbox), driver("plain", true)];
    const steps = new DriverLadder(drivers, { ...ALLOWED, ...policy });
    await steps.statuses();

    expect(await chosen(steps, job(spec))).toBe(expected);
  });
});

test("reports what each usable driver lacks now", async () => {
  const unshare = {
    ...driver("unshare", true),
    lacks: mock((): readonly Capability[] => ["bridge"]),
  };
  const steps = new DriverLadder([driver("docker", "without-image"), unshare], ALLOWED);
  const labels = async () => capabilityLabels(await steps.statuses());

  const before = await labels();
  unshare.lacks.mockReturnValue([]);

  expect(before).toEqual({ "nl.lacks/docker": "default-image", "nl.lacks/unshare": "bridge" });
  expect(await labels()).toEqual({ "nl.lacks/docker": "default-image" });
});
