import { afterAll, afterEach, beforeAll, describe, expect, test } from "bun:test";
import { hostname } from "node:os";
import { join } from "node:path";
import { Repository } from "./testing/repository.ts";

let repository: Repository;

beforeAll(async () => {
  repository = await Repository.start();
});

afterAll(() => repository.stop());

// Each test writes the same directory, which would otherwise lack the schedules of earlier ones.
afterEach(async () => {
  for (let left = await names(); left !== ""; left = await names())
    for (const name of left.trim().split("\n")) await repository.nl(["schedule", "rm", name]);
});

type Files = Readonly<Record<string, string>>;

const one = (name: string, fields = "driver: auto, run: 'true'"): string =>
  `schedules:\n  ${name}: {cron: 0 2 1 1 *, ${fields}}\n`;

const apply = (files: Files, ...flags: readonly string[]) =>
  repository.nl([
    ...["apply", "-f", repository.write("d", files), ...flags],
    ...(flags.includes("--prune") ? [] : ["--no-prune"]),
  ]);

const names = async (): Promise<string> => (await repository.nl(["schedule", "ls", "-q"])).out;

describe("a set is checked before anything changes", () => {
  const rejected: readonly (readonly [string, Files, string])[] = [
    [
      "a duplicate",
      { "b.yaml": `# x\n${one("valid")}` },
      "d/b.yaml, line 3: schedule valid is already defined in d/a.yaml, line 2",
    ],
    [
      "a duplicate in a stream",
      { "b.yaml": `${one("b")}---\n${one("b")}` },
      "d/b.yaml, line 5: schedule b is already defined in d/b.yaml, line 2",
    ],
    [
      "a duplicate key",
      { "b.yaml": `---\n${one("b")}  b: {}\n` },
      'line 4 has the duplicate key "b", first used on line 3',
    ],
    [
      "a field in JSON",
      { "b.json": '{"schedules":\n{"b": {"run": "x",\n"cron": "61 * * * *"}}}' },
      "d/b.json, line 3: schedules.b.cron",
    ],
    [
      "a cycle",
      {
        "b.yaml": one("b", "needs: c, driver: auto, run: x"),
        "c.yaml": one("c", "needs: b, driver: auto, run: x"),
      },
      "d/b.yaml, line 2: schedule b: needs form a cycle: b -> c -> b",
    ],
    [
      "no times",
      {
        "b.yaml":
          "schedules:\n  b: {webhook: {verify: bearer, secret: s}, driver: auto, run: x}\n  c: {needs: b, driver: auto, run: x}",
      },
      "d/b.yaml, line 3: schedule c takes its times from b",
    ],
    [
      "two projects",
      { "b.yaml": "project: p", "c.yaml": "project: q" },
      "d/c.yaml, line 1: the project is q, but p in d/b.yaml, line 1",
    ],
    [
      "another user's home",
      { "b.yaml": one("b", "here: ~ann/x, run: x") },
      "d/b.yaml, line 2: schedules.b.here: ~ stands only",
    ],
    [
      "a missing list",
      { "b.yaml": one("b", "array: {items_file: l}, run: x") },
      "d/b.yaml, line 2: schedules.b.array.items_file: cannot read l",
    ],
    ["an empty file", { "b.yaml": "" }, "d/b.yaml: the document is empty"],
    [
      "depends_on",
      { "b.yaml": one("b", "depends_on: [a], driver: auto, run: x") },
      "did you mean needs?",
    ],
  ];
  const byCluster: typeof rejected = [
    [
      "a past time",
      { "b.yaml": "schedules:\n  b:\n    at: 2020-01-01 09:00\n    driver: auto\n    run: x" },
      "d/b.yaml, line 2: schedule b: at: is in the past",
    ],
    [
      "an unknown template",
      { "b.yaml": one("b", "type: nope") },
      "d/b.yaml, line 2: schedules.b: template nope not found",
    ],
    [
      "an unknown need",
      { "b.yaml": one("b", "needs: nope, driver: auto, run: x") },
      "d/b.yaml, line 2: schedule b",
    ],
    [
      "a missing secret",
      { "b.yaml": one("b", "secrets: nope, run: x") },
      "d/b.yaml, line 2: schedule b: secret nope",
    ],
    [
      "a missing upload",
      { "b.yaml": one("b", "upload: src, run: x") },
      "d/b.yaml, line 2: schedules.b: upload: d/src cannot be read",
    ],
    [
      "too many",
      {
        "b.yaml": `schedules:\n${Array.from({ length: 250 }, (_, at) => one(`b${at}`).slice(11)).join("")}`,
      },
      "the limit per user is 250",
    ],
  ];

  test.each([...rejected, ...byCluster])("nl apply rejects %s", async (_, files, sentence) => {
    const { code, err } = await apply({ "a.yaml": one("valid"), ...files });

    expect(err).toContain(sentence);
    expect(code).not.toBe(0);
    expect(await names()).not.toContain("valid");
  });

  test.each(rejected)("nl validate rejects %s", async (_, files, sentence) => {
    const directory = repository.write("d", { "a.yaml": one("valid"), ...files });

    const { code, err } = await repository.nl(["validate", directory]);

    expect(err).toContain(sentence);
    expect(code).not.toBe(0);
  });

  test("files that are only listed may be alternatives", async () => {
    const directory = repository.write("d", { "a.yaml": one("a"), "b.yaml": one("a") });

    const { code, err } = await repository.nl([
      "validate",
      `${directory}/a.yaml`,
      `${directory}/b.yaml`,
    ]);

    expect([code, err]).toEqual([0, expect.stringContaining("already defined in d/a.yaml")]);
  });
});

test("templates and paths work across files, each relative to its own", async () => {
  const shared = repository.write("shared", {
    "t.yaml": "templates:\n  t: {upload: src, run: sh x.sh}",
    "src/x.sh": "",
  });
  const own = repository.write("d", {
    "a.yaml": `x-all: &all {cron: 0 2 1 1 *, x-note: n}\nschedules:\n  x-ray: {<<: *all, type: t}`,
    "off.yaml": "# schedules:\n",
    ".#a.yaml": "[",
    "README.md": "[",
    "more/b.yaml": one("b"),
  });

  const validated = await repository.nl(["validate", own, shared]);
  const { code, out, err } = await repository.nl(["apply", "--dry-run", own, shared]);

  expect(validated).toMatchObject({ code: 0, err });
  expect([code, out]).toEqual([0, expect.stringContaining("+ jobs.x-ray.run: sh x.sh")]);
  expect(err).toBe(
    "warning: d/more/b.yaml has schedules, but subdirectories are not read; name it with -f\n",
  );
});

describe("--prune", () => {
  const project = (name: string, ...schedules: string[]): Files => ({
    "p.yaml": `project: ${name}`,
    ...Object.fromEntries(schedules.map((each) => [`${each}.yaml`, one(each)])),
  });

  test.each<Files>([{}, { "a.yaml": "# nothing\n" }, { "sub/a.yaml": one("a") }])(
    "rejects the directory %j",
    async (files) => {
      expect((await apply(files, "--prune")).code).toBe(2);
    },
  );

  test("rejects an empty file that is named, which a failed program may have written", async () => {
    const directory = repository.write("d", { "a.yaml": one("a") });

    expect((await repository.nl(["apply", "--prune", directory, "-"])).err).toContain("is empty");
  });

  test("without a name leaves projects alone, and a single file stays in its project", async () => {
    const directory = repository.write("d", project("kept", "member", "other"));
    await repository.nl(["apply", directory]);
    repository.write("d", { "member.yaml": one("member", "driver: auto, run: changed") });

    const { out } = await repository.nl(["apply", "--prune", `${directory}/member.yaml`]);

    expect(out).toMatch(/changed +schedule +member +jobs/);
    expect(await names()).toBe("member\nother\n");
  });

  test("a schedule changes its project only with --take-over", async () => {
    await apply(project("first", "moved"));

    const kept = await apply(project("second", "moved"));
    const taken = await apply(project("second", "moved"), "--take-over");

    expect(kept.err).toContain(
      "d/moved.yaml, line 2: schedule moved: belongs to the project first",
    );
    expect(taken.out).toMatch(/changed +schedule +moved +project/);
  });

  test.each([
    ["n", [], 1],
    ["y", [], 0],
    ["n", ["--yes"], 0],
  ])("on a terminal, answering %s with %j exits with %d", async (answer, flags, expected) => {
    await apply(project("prompt", "doomed"));
    const inputLines = async function* () {
      yield answer;
    };
    const words = ["apply", "--prune", repository.write("d", project("prompt")), ...flags];

    const { code } = await repository.nl(words, { inIsTerminal: true, inputLines });

    expect([code, (await names()).includes("doomed")]).toEqual([expected, expected === 1]);
  });

  test("keeps what a schedule outside the files needs, and a template that the files use", async () => {
    const typed = { ...project("base"), "u.yaml": one("user", "type: used") };
    await apply({ ...typed, "t.yaml": "templates: {used: {run: x}}" });
    await apply({ ...project("top"), "t.yaml": one("top", "needs: user, driver: auto, run: x") });

    expect((await apply(project("base"), "--prune")).err).toContain("user, which top needs");
    expect((await apply(typed, "--prune")).err).toContain("template used, which user uses");
  });
});

test("a set can reverse needs that lead through a schedule outside it", async () => {
  const needing = (name: string, needed: string): string =>
    one(name, `needs: ${needed}, driver: auto, run: x`);
  await apply({ "a.yaml": one("head"), "b.yaml": needing("tail", "head") });
  await apply({ "a.yaml": needing("outside", "tail") });

  const { err } = await apply({ "a.yaml": needing("head", "outside"), "b.yaml": one("tail") });

  expect(err).toContain("2 changed");
});

describe("a preview", () => {
  test("shows values, those from the shell, and what a removal loses", async () => {
    const files = (hour: number): Files => ({
      "v.yaml": `project: v\nschedules:\n  v: {cron: 0 ${hour} 1 1 *, here: ., run: "cd .\\ncd ${hour}\\ncd ."}`,
    });
    const first = repository.write("d", { ...files(1), "w.yaml": one("w") });
    await repository.nl(["apply", first], { env: { PATH: "/venv:/bin", VIRTUAL_ENV: "/venv" } });
    const words = [
      "apply",
      "--prune",
      "--renew-env",
      "--dry-run",
      "--exit-code",
      repository.write("d", files(2)),
    ];

    const text = await repository.nl(words, { env: { PATH: "/bin" } });
    const json = await repository.nl([...words, "-o", "json"], { env: { PATH: "/bin" } });

    expect(text.code).toBe(10);
    expect(text.out).toContain(
      "- cron: 0 1 1 1 *\n+ cron: 0 2 1 1 *\n  jobs.v.run, from line 2:\n-   cd 1\n+   cd 2\n",
    );
    expect(text.out).toContain("+ jobs.v.env.PATH: /bin  # from your shell\n");
    expect(text.out).toContain("- jobs.v.env.VIRTUAL_ENV: /venv\n");
    expect(text.out).toMatch(/removed +schedule +w +loses its future runs, its history/);
    expect(JSON.parse(json.out)[0].values).toContainEqual({
      field: "jobs.v.env.PATH",
      before: "/venv:/bin",
      after: "/bin",
      fromShell: true,
    });
  });

  test.each(["table", "json", "yaml"])("masks old and new credentials as %s", async (format) => {
    const files = (password: string): Files => ({
      "m.yaml": `project: m\nschedules:\n  m:\n    every: 9h\n    parameters: [{name: token, default: ${password}}]\n    jobs: {a: {driver: auto, command: [login, "\${token}"]}}`,
    });
    await apply(files("swordfish"));

    const { out } = await apply(files("marlinspike"), "--dry-run", "-o", format);

    expect(out).toContain("parameters.token.default");
    expect(out).not.toMatch(/swordfish|marlinspike/);
  });
});

describe("paths and values", () => {
  test("~ is the home directory", async () => {
    const home = repository.write("home", { "src/a": "", list: "item\n" });
    const jobs =
      "a: {here: ~/src, run: cd}, b: {upload: ~/src, array: {items_file: ~/list}, run: cd}, c: {here: ~, run: cd}";
    const directory = repository.write("d", { "a.yaml": one("a", `jobs: {${jobs}}`) });

    const { out, err } = await repository.nl(["apply", "--dry-run", directory], {
      env: { HOME: home },
    });

    expect(err).toBe("");
    expect(out).toMatch(/a\.here: home\/src\n[\s\S]*items: \["item"\][\s\S]*c\.here: home\n/);
  });

  test.each([
    ["env: {OUT: ~/x}, run: x", "env.OUT: ~ stays text"],
    ["env: {PATH: '/a:$PATH'}, run: x", "env.PATH: $PATH stays text"],
    ["env: {A: '${HOME}/x'}, run: x", "env.A: ${HOME} stays text"],
    ["artifacts: ~/out, run: x", "artifacts: ~ stays text"],
    ["command: [~/bin/x]", "command: ~ stays text"],
    ["here: nope, run: ./x", "here: d/nope does not exist"],
    [
      "jobs: {j: {approve: 'For ${NL_SCHEDULED_DATE}?'}}",
      "jobs.j.approve: ${NL_SCHEDULED_DATE} stays text",
    ],
    ["jobs: {j: {approve: Go?, result: r.json}}", "jobs.j.result: an approval without a command"],
  ])("%s is rejected", async (fields, sentence) => {
    const file = join(repository.write("d", { "a.yaml": one("a", fields) }), "a.yaml");

    for (const words of [["validate"], ["apply", "--dry-run"]]) {
      const { code, err } = await repository.nl([...words, file], { env: { PATH: "/bin" } });

      expect(err).toStartWith(`error: d/a.yaml, line 2: schedules.a.${sentence}`);
      expect(code).toBe(2);
    }
  });

  test.each([
    ["here: ., run: ./nope.sh", "run: ./nope.sh does not exist in d"],
    ["here: ., run: nope --all", "run: nope is not in the job's PATH"],
    ["here: ., run: /nope.sh", "run: /nope.sh does not exist ["],
    ["upload: src, run: python3 nope.py", "run: nope.py does not exist in d/src"],
    ["upload: src, run: ./x.sh", "run: ./x.sh is not executable"],
    [
      "defaults: {upload: src}, jobs: {j: {command: [./x.sh]}}",
      "jobs.j.command: ./x.sh is not executable",
    ],
    ["driver: auto, run: ./x.sh", "run: the job has no file ./x.sh"],
  ])("%s gets one warning from --lint", async (fields, sentence) => {
    const file = join(
      repository.write("d", { "a.yaml": one("a", fields), "src/x.sh": "" }),
      "a.yaml",
    );

    const { code, err } = await repository.nl(["validate", "--lint", file], {
      env: { PATH: "/bin" },
    });

    expect(err.split("\n")).toEqual([
      expect.stringContaining(`warning: d/a.yaml, line 2: schedules.a.${sentence}`),
      "",
    ]);
    expect(code).toBe(0);
  });

  test.each([
    "env: {A: pa$word, B: a~b, C: 5$}, driver: auto, run: x",
    "parameters: [{name: P, default: a}], jobs: {j: {env: {A: '${P}'}, driver: auto, run: x}}",
    "here: ., run: cd src && ./x.sh",
    String.raw`here: ., run: "#!/usr/bin/python3\nimport sys"`,
    "here: /nope, machine: elsewhere, run: ./x.sh",
    "upload: src, run: sh x.sh",
    "image: tools, run: ./x.sh",
  ])("%s gets no warning", async (fields) => {
    const directory = repository.write("d", { "a.yaml": one("a", fields), "src/x.sh": "" });

    expect(
      await repository.nl(["validate", "--lint", directory], { env: { PATH: "/bin" } }),
    ).toMatchObject({
      code: 0,
      err: "",
    });
  });
});

test.each(["", "parameters: [{name: P, default: a}], "])(
  "a flow with here that version 1.0.0 stored is unchanged: %p",
  async (parameters) => {
    const flow = (step: string) => ({ "a.yaml": one("old", `${parameters}jobs: {j: {${step}}}`) });
    const nl = (step: string, ...flags: readonly string[]) =>
      repository.nl(["apply", repository.write("d", flow(step)), ...flags], {
        env: { PATH: "/bin" },
      });
    // A step that names its machine gets no label.
    const taken = `machine: ${hostname()}, env: {PATH: /bin}, umask: "022"`;
    await nl(`${taken}, here: ., run: ls`);

    const same = await nl(`umask: "022", here: ., run: ls`, "--dry-run", "--exit-code");
    const changed = await nl(`umask: "022", here: ., run: ls -l`, "--dry-run", "-o", "json");

    expect(same).toMatchObject({ code: 0 });
    expect(changed.out).toContain("ls -l");
    expect(changed.out).not.toContain("labels");
  },
);
