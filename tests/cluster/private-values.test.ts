import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import type { Outcome } from "./harness/run-nl.ts";
import { until } from "./harness/until.ts";

/** Plants values in an environment and in secrets, and searches all that others can read. */

const MARKER = "marker-of-the-environment-4711";
const ID = "aaaaaaaaaaaa";
/** What a job prints to show that it has the marker. */
const HASH = `${new Bun.CryptoHasher("sha256").update(MARKER).digest("hex")}  -`;
const TOKEN = 'a-long "random"/välue';
const KEY = "first-line-of-the-key\nsecond-line-of-the-key";
const LEAK = /random|line-of-the-key/;

const SCHEDULES = `
schedules:
  sync:
    cron: "@yearly"
    team: data
    jobs:
      fetch:
        here: .
        secrets: ["token:TOKEN", "key:KEY"]
        outputs: required
        result: {from: stdout, format: text}
        run: |
          echo "$KEY" >&2; echo "$TOKEN" >"$NL_OUTPUTS/leak"; echo rows >"$NL_OUTPUTS/clean"
          echo "token=$TOKEN"
      store:
        here: .
        after: fetch
        carry: true
        result: {from: stdout, format: text}
        run: echo "$NL_RESULT_FETCH"
      list: {here: ., after: fetch, result: {from: stdout, format: lines}, run: echo "$NL_RESULT_FETCH"}
      each: {here: ., after: list, array: {items_from: list}, run: echo done}
`;

const lab = new Lab();
/** The traces and notifications that the cluster has sent. */
const sent: string[] = [];
const receiver = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  fetch: async (request) => Response.json({ count: sent.push(await request.text()) }),
});
let cluster: LocalCluster;

beforeAll(async () => {
  cluster = await LocalCluster.allocate(lab, "dev");
  const env = {
    OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url.origin,
    OTEL_BSP_SCHEDULE_DELAY: "50",
    NL_NOTIFY_HOST: receiver.url.host,
    NL_RECORD: lab.path("recording"),
  };
  const port = `${cluster.portBase}`;
  await done(
    cluster.nl(["up", "--nodes", "1", "--driver", "process", "--port-base", port], { env }),
  );
  await Promise.all([invite("bea", "viewer", "--team", "data"), invite("root2", "admin")]);
}, 60_000);

afterAll(() => Promise.all([receiver.stop(), lab.close()]));

async function done(running: Promise<Outcome>): Promise<string> {
  const { code, stdout, stderr } = await running;
  expect(code, stderr).toBe(0);
  return stdout.trim();
}

async function invite(user: string, role: string, ...flags: readonly string[]): Promise<void> {
  mkdirSync(lab.path(user));
  const link = await done(cluster.nl(["user", "invite", user, "-q", "--role", role, ...flags]));
  await done(as(user, "login", link));
}

const as = (user: string, ...words: readonly string[]): Promise<Outcome> =>
  cluster.nl(words, { env: { HOME: lab.path(user), NL_DATA_DIR: "" } });

const nl = (...words: readonly string[]): Promise<string> => done(cluster.nl(words));

/** The text, and what its Base64 contains at each of the three alignments. */
const spellings = (text: string): readonly string[] => [
  text,
  ...[0, 1, 2].map((skip) => Buffer.from(text.slice(skip)).toString("base64").slice(0, -4)),
];

/** The cluster deletes files meanwhile, which grep skips. */
function filesWith(text: string): readonly string[] {
  const patterns = spellings(text).flatMap((one) => ["-e", one]);
  const { stdout } = Bun.spawnSync(["grep", "-rlsF", ...patterns, lab.directory]);
  return stdout.toString().split("\n").filter(Boolean);
}

describe("the environment of --here", () => {
  const env = { PLANTED: MARKER, NL_RESULT_COUNT: "9", SLURM_NTASKS: "2" };
  const check = ["sh", "-c", 'printf %s "$PLANTED$NL_RESULT_COUNT$SLURM_NTASKS" | sha256sum'];

  test("reaches a job, an array and a debug job, and a repetition may have another", async () => {
    const flags = [
      "--here",
      "--id",
      ID,
      "--notify",
      receiver.url.href,
      "--notify-when",
      "any",
      "--wait",
    ];

    await done(cluster.nl(["submit", ...flags, "--", ...check], { env }));
    await done(cluster.nl(["submit", ...flags, "--", ...check], { env: { PATH: "/bin" } }));
    const mapped = await done(
      cluster.nl(["map", "--here", "--", ...check, ":::", "a", "b"], { env }),
    );

    expect(await nl("logs", ID)).toBe(HASH);
    expect(mapped).toBe(`${HASH}\n${HASH}`);
    expect(await nl("debug", ID, "--", ...check)).toBe(HASH);
  }, 60_000);

  test("keeps functions, line breaks and bytes that are not UTF-8, and -e overrides it", async () => {
    const job = 'greet; printf %s "$LINES2$BYTES$OVER" | od -An -tx1';
    const run = cluster.shellCommand("run --here -e OVER=1 -- bash -c", `'${job}'`);
    const script = `greet() { echo hi; }; export -f greet; LINES2=$'a\\n' BYTES=$'\\xff' OVER=0 ${run}`;

    const child = Bun.spawn(["bash", "-c", script], { env: cluster.env, cwd: lab.directory });

    expect(await child.stdout.text()).toBe("hi\n 61 0a ff 31\n");
  });

  test("does not reach a job file, and has a size limit", async () => {
    writeFileSync(lab.path("job.yaml"), "{here: ., run: 'test -z \"$(printenv PLANTED)\"'}");
    const large = { A: "a".repeat(70_000), B: "b".repeat(70_000) };

    const rejected = await cluster.nl(["run", "--here", "--", "true"], { env: large });

    await done(cluster.nl(["submit", "-f", "job.yaml", "--wait"], { env }));
    expect(rejected.stderr).toContain("--here passes at most 131072");
  });

  test("is in no file, backup, trace, notification or answer to another administrator", async () => {
    await nl("snapshot", "save", lab.path("plain.snapshot"));
    await until("a trace and a notification are sent", () =>
      ["resourceSpans", "jobs.ended"].every((kind) =>
        sent.some((one) => one.includes(kind) && one.includes(ID)),
      ),
    );

    const reads = await Promise.all([
      as("root2", "inspect", ID, "-o", "json"),
      as("root2", "ps", "-a", "-o", "json"),
    ]);
    const starts = await Promise.all([
      as("root2", "rerun", ID),
      as("root2", "debug", ID, "--", "env"),
    ]);

    expect(filesWith("sha256sum")).toContain(lab.path("plain.snapshot"));
    expect(filesWith(MARKER)).toEqual([]);
    const texts = JSON.stringify([sent, reads, starts]);
    for (const one of spellings(MARKER)) expect(texts).not.toContain(one);
    expect(reads.map(({ code }) => code)).toEqual([0, 0]);
    for (const { stderr } of starts) expect(stderr).toMatch(/only .* can (start|debug)/);
  }, 60_000);

  test("does not reach the job of a team, which every member can debug", async () => {
    await nl("team", "set", "web", "--members", "root2");
    await done(as("root2", "team", "use", "web"));
    const member = { env: { ...env, HOME: lab.path("root2"), NL_DATA_DIR: "" } };

    const job = await done(cluster.nl(["submit", "--here", "--", "true"], member));

    const { spec } = JSON.parse(await nl("inspect", job, "-o", "json"));
    expect(Object.keys(spec.env).sort()).toEqual(["HOME", "LANG", "PATH"]);
    expect(spec).not.toHaveProperty("callerEnv");
  });

  test("is not dropped in silence if the script of a team's job reads it", async () => {
    const own = { DRY_RUN: "1", PYTHONPATH: "/lib", HOME: lab.path("root2"), NL_DATA_DIR: "" };
    const script = lab.path("purge.sh");
    await Bun.write(script, '[ -n "$DRY_RUN" ] || echo deleted\n');
    const submit = (...flags: string[]) =>
      cluster.nl(["submit", "--here", ...flags, "--", "sh", script], { env: { ...env, ...own } });

    const [rejected, passed] = [await submit(), await submit("-e", "DRY_RUN")];

    expect(rejected).toMatchObject({ code: 1, stderr: expect.stringContaining("-e DRY_RUN") });
    expect(passed).toMatchObject({ code: 0, stderr: expect.stringContaining("-e PYTHONPATH") });
  });
});

describe("the secrets of a shared schedule", () => {
  const setSecret = (name: string, stdin: string) =>
    done(cluster.nl(["secret", "set", name], { stdin }));
  const ids = { fetch: "", store: "" };

  beforeAll(async () => {
    await Promise.all([setSecret("token", TOKEN), setSecret("key", KEY)]);
    writeFileSync(lab.path("schedules.yaml"), SCHEDULES);
    await nl("apply", "-f", "schedules.yaml");
    await nl("schedule", "run", "sync", "--wait");
    ids.fetch = await nl("ps", "-a", "-q", "--name", "fetch");
    ids.store = await nl("ps", "-a", "-q", "--name", "store");
  }, 60_000);

  test("are masked for a member in output and results, also of a later step", async () => {
    const [logs, later, result, tail] = await Promise.all([
      as("bea", "logs", ids.fetch),
      as("bea", "logs", ids.store),
      as("bea", "result", ids.fetch),
      as("bea", "logs", ids.store, "--tail", "12"),
    ]);

    for (const one of [logs, later, result]) expect(one.stdout).toBe("token=***\n");
    for (const one of [logs, later, result]) expect(one.code).not.toBe(0);
    expect(JSON.stringify([logs, later, result, tail])).not.toMatch(LEAK);
    expect(await nl("result", ids.fetch)).toBe(`token=${TOKEN}`);
  });

  test("hide the items that come from a result", async () => {
    const each = await nl("ps", "-a", "-q", "--name", "each");
    const array = each.split(/[/\n]/)[0] ?? "";

    const answers = await Promise.all([
      done(as("bea", "map", "--attach", array, "--tag")),
      done(as("bea", "inspect", `${array}/0`, "-o", "json")),
    ]);

    expect(answers.join()).not.toMatch(LEAK);
    expect(await nl("map", "--attach", array, "--tag")).toMatch(LEAK);
  });

  test("are masked in a carried result, and keep a file from being copied", async () => {
    const [schedule, leak, clean] = await Promise.all([
      as("bea", "schedule", "get", "sync", "-o", "json"),
      as("bea", "cp", `${ids.fetch}:leak`, "-"),
      as("bea", "cp", `${ids.fetch}:clean`, "-"),
    ]);

    expect(schedule.stdout).toContain("token=***");
    expect(JSON.stringify([schedule, leak])).not.toMatch(LEAK);
    expect(leak.stderr).toContain("contains a secret that you may not use");
    expect(clean).toMatchObject({ code: 0, stdout: "rows\n" });
  });

  test("withhold what was written before a rotation or removal, but not from the owner", async () => {
    await Promise.all([setSecret("token", "another-value"), nl("secret", "rm", "key", "-y")]);

    const answers = await Promise.all([
      as("bea", "logs", ids.fetch),
      as("bea", "logs", ids.store),
      as("bea", "result", ids.fetch),
    ]);
    const schedule = await done(as("bea", "schedule", "get", "sync", "-o", "json"));

    for (const { stderr } of answers) expect(stderr).toContain("nl can no longer mask");
    expect(JSON.stringify([answers, schedule])).not.toMatch(LEAK);
    expect(await nl("logs", ids.fetch)).toBe(`token=${TOKEN}`);
  });
});

// Last, because the rotation ends the other users' credentials.
test("the environment reaches a changed rerun after a rotation of the CA", async () => {
  await nl("certs", "rotate", "--authority");
  await nl("certs", "rotate");
  await nl("certs", "rotate", "--authority", "--finish");

  const rerun = await nl("rerun", ID, "--set", "priority=60", "-q");

  await nl("wait", rerun);
  expect(await nl("logs", rerun)).toBe(HASH);
}, 60_000);
