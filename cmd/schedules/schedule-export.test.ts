import { afterAll, beforeAll, expect, test } from "bun:test";
import { Repository } from "../apply/testing/repository.ts";

let repository: Repository;
beforeAll(async () => {
  repository = await Repository.start();
});
afterAll(() => repository.stop());

const add = (name: string, flags: readonly string[], env = {}) =>
  repository.nl(["schedule", "add", name, ...flags, "--driver", "auto", "--", "echo", "tidied"], {
    env,
  });

const apply = (stdin: string, env = {}) => repository.nl(["apply", "-f", "-"], { stdin, env });

test("prints only the definition", async () => {
  await add("tidy", ["--cron", "@yearly"]);

  const { out, err } = await repository.nl(["schedule", "export", "tidy"]);

  expect(err).toBe("");
  expect(out).toBe(
    'schedules:\n  tidy:\n    cron: "@yearly"\n    timezone: "UTC"\n    accept: ["empty-sandbox"]\n    command: ["echo","tidied"]\n',
  );
  expect((await apply(out)).err).toBe("nothing to change\n");
});

test("the export of a project's uploads, scripts and parameters changes nothing", async () => {
  const file = `project: reports
schedules:
  "007": {cron: ["0 1 1 1 *", "0 2 2 2 *"], upload: src, run: "a\\n  b\\n", env: {"1e3": "010"}}
  next:
    needs: "007"
    parameters: [{name: v, default: 3.10}]
    defaults: {env: {}, resources: {cpu: 0.50}}
    jobs: {"true": {run: "echo \${v}", upload: src}, b: {run: b, env: {V: 1.10}, labels: {v: 010}}}`;
  const directory = repository.write("project", { "all.yaml": file, "src/a": "a" });
  const created = await repository.nl(["apply", "-f", directory]);

  for (const format of ["yaml", "json"]) {
    const { out } = await repository.nl(["schedule", "export", "007", "next", "-o", format]);

    expect([created.code, (await apply(out)).err]).toEqual([0, "nothing to change\n"]);
  }
});

test("the JSON of one job has the long form, and its YAML takes further job fields", async () => {
  await add("one", ["--cron", "@yearly"]);

  const json = await repository.nl(["schedule", "export", "one", "-o", "json"]);
  const yaml = await repository.nl(["schedule", "export", "one"]);

  expect(JSON.parse(json.out).schedules.one.jobs).toEqual({ one: { command: ["echo", "tidied"] } });
  expect((await apply(`${yaml.out}    concurrency: db\n`)).out).toContain("jobs.one.concurrency");
});

test("prints what all steps share once, and means the same in another shell", async () => {
  const shapes = {
    shared: `defaults: {here: /srv, env: {A: "1", EMPTY: ""}},
      jobs: {a: {run: a, env: {B: "2"}}, b: {run: b, after: [a]}}, finally: {z: {run: z}}`,
    machines: "jobs: {a: {run: a, here: /srv, machine: m1}, b: {run: b, here: /srv, machine: m2}}",
    directories: "jobs: {a: {run: a, here: /usr}, b: {run: b, here: /etc}}",
    mixed: "jobs: {a: {run: a, here: /srv}, b: {run: b}}",
    limited: "timeout: 2h, jobs: {limited: {run: a, driver: process}}",
    described: "jobs: {described: {run: a, driver: process, description: text}}",
    step: "jobs: {main: {run: a, driver: process}}",
    long: "jobs: {long: {run: a, here: /srv, timeout: 2h, name: other, notify: none}}",
  };
  const lines = Object.entries(shapes).map(
    ([name, text]) => `  ${name}: {cron: "@yearly", ${text}}`,
  );
  await apply(`schedules:\n${lines.join("\n")}`, { PATH: "/first/bin" });

  const { out } = await repository.nl(["schedule", "export", ...Object.keys(shapes)]);

  expect(Bun.YAML.parse(out)).toHaveProperty("schedules.shared", {
    cron: "@yearly",
    timezone: "UTC",
    defaults: expect.objectContaining({
      here: "/srv",
      env: { A: "1", EMPTY: "", PATH: "/first/bin" },
    }),
    jobs: { a: { run: "a", env: { B: "2" } }, b: { run: "b", after: ["a"] } },
    finally: { z: { run: "z" } },
  });
  expect((await apply(out, { PATH: "/other/bin", LANG: "C" })).err).toEndWith(
    "nothing to change\n",
  );
});

test("exports nothing that has hidden values", async () => {
  await add("private", ["--cron", "@yearly", "--env", "TOKEN=x"]);

  const ran = await repository.nl(["schedule", "export", "private"], { user: "viewer" });

  expect(ran).toMatchObject({ out: "", err: expect.stringContaining("hidden from you") });
});

test("warns of values that look like credentials, and exports them unchanged", async () => {
  await apply(`schedules:
    leaky: {cron: "@yearly", driver: auto, run: "psql postgres://ann:hunter2@db", env: {API_TOKEN: x, N: y}}`);

  const { out, err } = await repository.nl(["schedule", "export", "leaky"]);

  expect(err).toContain("leaky may have a credential in run, env.API_TOKEN;");
  expect((await apply(out)).err).toBe("nothing to change\n");
});

test("does not take the path of a passphrase file for a credential", async () => {
  await apply(`schedules:
    words: {cron: "@yearly", driver: auto, command: [nl, snapshot, save, a, --passphrase-file, /home/ann/nl-passphrase]}
    script: {cron: "@yearly", driver: auto, run: "nl snapshot save a --passphrase-file ~/nl-passphrase"}`);

  expect((await repository.nl(["schedule", "export", "words", "script"])).err).toBe("");
});

test.each([
  ['cron: "0 6 1W * *", except: [2099-01-01]', "2099-01-01T06:00:00Z will be dropped by except"],
  ['cron: "0 6 1,15 * *", except: [2099-01-01]', null],
  ['cron: "0 6 1 * *", except: [2099-01-02, 2020-01-01]', null],
  ['cron: "@monthly", keep: 12m', "is 12 minutes, which is shorter than the 28 days"],
  ['cron: "@monthly", keep: 1mo', null],
  ['cron: "@weekly", keep: 1w', null],
  ['cron: "@yearly", keep: 1y', null],
  ['cron: "0 6 * * 1-5", keep: 1d', null],
])("warns of a new schedule with %s: %p", async (fields, warning) => {
  const file = `schedules: {s${Bun.hash(fields)}: {${fields}, paused: true, driver: auto, run: a}}`;

  const [first, second] = [await apply(file), await apply(file)];

  const warnings = first.err.match(/^warning: .*/gm);
  expect<unknown>(warnings).toEqual(warning && [expect.stringContaining(warning)]);
  expect([first.code, second.err]).toEqual([0, "nothing to change\n"]);
});

test("--all prints every schedule that the user may read, in documents that can be applied", async () => {
  const value = "x".repeat(3_500);
  const env = JSON.stringify(Object.fromEntries([..."ABCDEFGH"].map((key) => [key, value])));
  const large = [..."0123456789"].map(
    (n) => `schedules: {all${n}: {cron: "@yearly", driver: auto, run: a, env: ${env}}}`,
  );
  await apply(large.join("\n---\n"));
  await repository.nl(["team", "set", "data", "--members", "ci,viewer"], { user: "admin" });
  await apply('schedules: {shared: {cron: "@yearly", driver: auto, run: a, team: data}}');
  const names = (await repository.nl(["schedule", "ls", "-q"])).out.trim().split("\n");

  const all = await repository.nl(["schedule", "export", "--all"]);
  const partly = await repository.nl(["schedule", "export", "--all"], { user: "viewer" });

  const applied = await repository.nl(["apply", "-q", "--dry-run", "--exit-code", "-"], {
    stdin: all.out,
  });
  expect([all.code, applied.code, partly.code]).toEqual([0, 0, 8]);
  expect(applied.out.trim().split("\n").sort()).toEqual(names.sort());
  expect(partly.err).toContain("schedule all0 has values that are hidden from you");
  expect(partly.out).toContain("shared:");
});

test.each([
  ["export", ["--until", "1h"], false],
  ["get", ["--until", "1h"], false],
  ["export", [], true],
])("applying the %s of a pause with %j pauses again: %p", async (verb, end, isPaused) => {
  const name = `pause-${verb}-${end.length}`;
  await add(name, ["--cron", "@yearly"]);
  await repository.nl(["schedule", "pause", name, ...end]);
  const { out } = await repository.nl(["schedule", verb, name, "-o", "json"]);
  await repository.nl(["schedule", "resume", name]);

  const { code } = await apply(verb === "get" ? `{"schedules": {"${name}": ${out}}}` : out);

  const schedule = await repository.nl(["schedule", "get", name, "-o", "json"]);
  expect([code, JSON.parse(schedule.out).paused]).toEqual([0, isPaused]);
});
