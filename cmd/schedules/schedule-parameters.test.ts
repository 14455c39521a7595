import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LiveCluster, newJobId, value } from "../../engine/api/testing/live-cluster.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import type { UnixMillis } from "../../engine/model/ids.ts";
import { saveIdentity } from "../../engine/security/certificates/certificate-files.ts";
import { issueClientCertificate } from "../../engine/security/certificates/certificates.ts";
import type { Role } from "../../engine/security/identity.ts";
import { SchedulesService } from "../../proto/gen/nl/v1/schedules.ts";
import { runInProcess } from "../cli/testing/run-in-process.ts";

/** Parameters, take-over and `schedule add`, from the command line to the stored jobs. */

const directory = mkdtempSync(join(tmpdir(), "nl-parameters-"));
let cluster: LiveCluster;
let admin: GrpcClient;

type Nl = (line: string, document?: object) => ReturnType<typeof runInProcess>;

async function login(user: string, role: Role): Promise<Nl> {
  const data = mkdtempSync(join(directory, user));
  const now = Date.now() as UnixMillis;
  const leaf = value(await issueClientCertificate(cluster.authority, { user, role, now }));
  const identity = { ...leaf, caPem: cluster.authority.certificatePem };
  value(await saveIdentity(join(data, "client"), "client", identity));
  const flags = ["-a", cluster.addresses.join(), "--data", data];
  return (line, document) => runInProcess([...flags, ...line.split(" ")], JSON.stringify(document));
}

let sam: Nl;
let olga: Nl;
let alice: Nl;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  admin = await cluster.client();
  sam = await login("sam", "submitter");
  olga = await login("olga", "operator");
  alice = await login("alice", "admin");
});

afterAll(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const FLOW = {
  parameters: [{ name: "region", type: "choice", choices: ["eu", "us"], default: "eu" }],
  jobs: { a: { command: ["echo", "${region}"] }, b: { command: ["echo"], after: "a" } },
};

const file = (name: string, fields: object = FLOW) => ({
  schedules: { [name]: { every: "24h", overlap: "allow", accept: "empty-sandbox", ...fields } },
});

async function firstJob(ids: string) {
  return value(await admin.getJob(ids.split("\n")[0] ?? "")).job;
}

async function firstStep(flow: string) {
  return value(await admin.getFlow(flow.trim())).steps[0]?.job?.spec;
}

async function post(path: string, body: object): Promise<Response> {
  const { token } = value(await admin.createToken({ user: "", role: "", lifetimeMillis: 0 }));
  const { webAddress } = value(await admin.getStatus());
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  return fetch(`${webAddress}${path}`, { method: "POST", headers, body: JSON.stringify(body) });
}

test("-p changes one run of a schedule, for its owner or an administrator", async () => {
  await sam("apply -", file("etl"));

  const runs = [
    await sam("schedule run etl -p region=us"),
    await alice("schedule run etl -p region=us"),
    await olga("schedule run etl"),
  ];
  const jobs = await Promise.all(runs.map(({ out }) => firstJob(out)));

  expect(jobs.map((job) => job?.spec?.command[1])).toEqual(["us", "us", "eu"]);
  expect(jobs.map((job) => job?.principal)).toEqual(["user/sam", "user/sam", "user/sam"]);
  expect((await olga("schedule run etl -p region=us")).err).toContain("only its owner");
  expect((await sam("schedule run etl -p region=asia")).err).toContain("must be one of eu, us");
  expect((await sam("schedule run etl -p regin=us")).err).toContain("did you mean region?");
  expect((await sam("apply -", file("etl"))).err).toContain("nothing to change");
});

test("a rerun with --current keeps only the values that were chosen, and names both kinds", async () => {
  const defined = (target: string) => ({
    parameters: [...FLOW.parameters, { name: "target", default: target }],
    jobs: { ...FLOW.jobs, a: { command: ["echo", "${region}", "${target}"] } },
  });
  await sam("apply -", file("moved", defined("old-db")));
  await sam("schedule run moved -p region=us --wait");
  await sam("apply -", file("moved", defined("new-db")));

  const preview = await olga("flow rerun moved --current --dry-run");
  const { out, err } = await sam("flow rerun moved --current");

  expect((await firstStep(out))?.command).toEqual(["echo", "us", "new-db"]);
  expect(err).toContain("keeps these parameters of the run: region=us\n");
  expect(err).toContain("uses these new defaults: target=new-db\n");
  expect(preview.err).toContain("target=new-db");
});

test("a changed default is a change of the definition, which --current takes", async () => {
  const defined = (target: string) => ({
    parameters: [{ name: "target", default: target }],
    jobs: { a: { command: ["echo"] } },
  });
  await sam("apply -", file("single", defined("old-db")));
  await sam("schedule run single --wait");
  await sam("apply -", file("single", defined("new-db")));

  const plain = await sam("rerun single --date last --wait");
  const current = await sam("rerun single --date last --current");

  expect(plain.err).toContain("add --current; for that of the run, add --original");
  const rerun = await firstJob(current.out.split(" ")[0] ?? "");
  expect(rerun?.spec?.env["NL_PARAM_target"]).toBe("new-db");
  expect(current.err).toContain("target=new-db");
});

test("nl rm spares kept runs, unless the selection names their jobs", async () => {
  const dump = { command: ["echo"], labels: { kind: "dump" } };
  await sam("apply -", file("dump", { ...dump, keep: "1y" }));
  await sam("apply -", file("plain", dump));
  for (const name of ["dump", "dump", "plain", "plain"]) await sam(`schedule run ${name} --wait`);

  const preview = await sam("rm -l kind=dump --dry-run");
  const filtered = await sam("rm -l kind=dump --yes");
  const named = await sam("rm --name dump --yes");

  expect(preview.out).toBe(filtered.out.replace("removed", "would be removed"));
  expect(preview.err).toBe(filtered.err);
  expect(filtered.out.match(/removed/g)).toHaveLength(1);
  expect(filtered.err).toContain("skipped 3 jobs that schedules keep: dump, plain");
  expect(named.out.match(/removed/g)).toHaveLength(2);
  expect(named.err).toContain("includes 2 jobs that schedules keep: dump");
});

test("an operator's rerun with --current keeps the values of the owner's run", async () => {
  await sam("apply -", file("kept"));
  await sam("schedule run kept -p region=us --wait");
  const jobs = { ...FLOW.jobs, a: { command: ["echo", "fixed", "${region}"] } };
  await sam("apply -", file("kept", { ...FLOW, jobs }));

  const { out } = await olga("flow rerun kept --current");

  expect((await firstStep(out))?.command).toEqual(["echo", "fixed", "us"]);
});

test("only users that may read a schedule's values see its defaults", async () => {
  await sam("apply -", file("shy"));
  const viewer = await cluster.client({ user: "vic", role: "viewer" });

  const seen = value(await viewer.getSchedule("shy")).schedule?.parameters;

  expect(seen).toMatchObject([{ name: "region", default: "(hidden)" }]);
  expect((await sam("schedule get shy")).out).toContain("region=eu");
});

test("a run with values is rejected instead of queued without them", async () => {
  const held = { ...FLOW, overlap: "replace", jobs: { a: { command: ["hold"] } } };
  await sam("apply -", file("busy", held));
  const first = await sam("schedule run busy");

  const second = await sam("schedule run busy -p region=us");

  expect(second.err).toContain("is still running");
  value(await admin.cancelJob(first.out.trim()));
});

test("a value cannot select a secret or an upload that the owner may not use", async () => {
  const bytes = Uint8Array.of(1);
  value(await admin.setSecret({ name: "shared", value: bytes, users: ["sam"] }));
  value(await admin.setSecret({ name: "private", value: bytes, users: [] }));
  const parameters = [{ name: "key", default: "shared" }];
  await sam(
    "apply -",
    file("keyed", { parameters, jobs: { a: { run: "x", secrets: ["${key}"] } } }),
  );
  const jobs = { a: { run: "x", upload: "${hash}" } };
  const upload = await post("/v1/schedules/packed", {
    every: "24h",
    parameters: [{ name: "hash", default: "" }],
    jobs,
  });

  const secret = await sam("schedule run keyed -p key=private");

  expect(secret).toMatchObject({ out: "", err: expect.stringContaining("secret private") });
  expect(upload.ok).toBe(false);
  expect(await upload.text()).toMatch(/upload.*parameter/);
});

test("flow show names the schedule and the time of a run", async () => {
  await sam("apply -", file("dated"));

  const job = await firstJob((await sam("schedule run dated")).out);

  const time = new Date(job?.scheduledAt ?? 0).toISOString().replace(/\.\d+/, "");
  expect((await sam("flow show dated")).out).toContain(
    `\nschedule: dated, scheduled for ${time}\n`,
  );
});

test("after a backfill, lists have each run's local date, and flow show names the latest", async () => {
  const timing = { every: undefined, cron: "0 0 * * *", timezone: "Asia/Tokyo", paused: true };
  await sam("apply -", file("filled", { ...FLOW, ...timing }));
  const latest = await firstJob((await sam("schedule run filled")).out);

  await sam("schedule backfill filled --from 2024-02-29 --to 2024-02-29");
  const submitted = Promise.withResolvers<void>();
  const all = { jobs: true, nodes: false, status: false, jobId: "", finishedLimit: 0 };
  const watching = admin.watch(all, (event) => {
    const jobs = "jobs" in event ? event.jobs : [];
    if (jobs.some((job) => job.schedule === "filled" && job.flow !== latest?.flow))
      submitted.resolve();
  });
  await submitted.promise;
  watching.stop();

  const printed = await sam("flow show filled");
  const dated = await sam("flow show filled --date 2024-02-29");
  expect(printed.out).toStartWith(`filled ${latest?.flow}: `);
  expect(dated.out).toContain("scheduled for 2024-02-29T00:00:00+09:00");
  expect((await sam("flow ls --name filled")).out).toContain(" 2024-02-29 00:00 ");
  expect((await sam("schedule history filled")).out).toContain(` ${latest?.flow} `);
});

test("a schedule's definition has the fields of its file", async () => {
  const fields = {
    overlap: "queue",
    catch_up: "none",
    alert: { running_for: "1h" },
    timeout: "2h",
    jobs: { a: { run: "x", env: { TOKEN: "s3cret" } }, b: { run: "y", after: ["a"] } },
    finally: { c: { run: "z" } },
  };
  await sam("apply -", file("defined", fields));

  const { definition } = JSON.parse((await sam("schedule get defined -o json")).out);

  expect(definition).toEqual({ every: "1d", accept: ["empty-sandbox"], ...fields });
  const viewer = await login("vera", "viewer");
  expect((await viewer("schedule get defined -o json")).out).not.toContain("s3cret");
});

test("a template with jobs runs as a flow, and hides its values from viewers", async () => {
  const template = { ...FLOW, defaults: { env: { TOKEN: "s3cret" } } };
  await olga("template apply --name report -", template);
  const viewer = await cluster.client({ user: "vic", role: "viewer" });

  const flow = await sam("flow run --type report -p region=us");
  const rendered = await sam("template render report -p region=us -o json");

  expect(await firstStep(flow.out)).toMatchObject({ command: ["echo", "us"] });
  expect((await sam("flow show report")).out).toContain("parameters: region=us\n");
  expect(JSON.parse(rendered.out)).toMatchObject({ jobs: { a: { command: ["echo", "us"] } } });
  expect(value(await viewer.getTemplate("report")).definition).not.toContain("s3cret");
  expect((await sam("submit --type report")).err).toContain("flow run --type");
  const broken = { jobs: { a: { run: "x", after: "b" } } };
  expect((await olga("template apply --name broken -", broken)).err).toContain("refers to b");
});

test("REST takes values for a flow and for a run of a schedule", async () => {
  await post("/v1/schedules/rest", file("rest").schedules["rest"] ?? {});

  const flow = (await (await post("/v1/flows?region=us", FLOW)).json()) as { id: string };
  const run = await post("/v1/schedules/rest/run", { parameters: { region: "us" } });
  const { jobIds } = (await run.json()) as { jobIds: string[] };

  expect((await firstStep(flow.id))?.command).toEqual(["echo", "us"]);
  expect((await firstJob(jobIds[0] ?? ""))?.spec?.command).toEqual(["echo", "us"]);
  expect((await post("/v1/flows?regin=us", FLOW)).ok).toBe(false);
});

test("the id of a run can be used again only with the same values", async () => {
  await post("/v1/schedules/again", file("again").schedules["again"] ?? {});
  const run = async (jobId: string, parameters: Record<string, string>) => {
    const ran = await admin.call(SchedulesService.runSchedule, {
      name: "again",
      jobId,
      parameters,
    });
    return ran.ok || ran.error.code;
  };
  const [own, regular] = [newJobId(), newJobId()];
  await Promise.all([run(own, { region: "us" }), run(regular, {})]);

  expect(await run(own, { region: "us" })).toBe(true);
  expect(await run(regular, { region: "eu" })).toBe(true);
  expect(await run(own, {})).toBe("job_conflict");
  expect(await run(regular, { region: "us" })).toBe("job_conflict");
});

test("REST ignores a foreign body only for a schedule without parameters", async () => {
  await sam("apply -", {
    schedules: { ...file("hook", { run: "x" }).schedules, ...file("typo").schedules },
  });

  const hook = await post("/v1/schedules/hook/run", { event: "push" });
  const typo = await post("/v1/schedules/typo/run", { parameter: { region: "us" } });

  expect([hook.ok, typo.ok]).toEqual([true, false]);
});

const ownerOf = async (name: string) => value(await admin.getSchedule(name)).schedule?.principal;

test("an operator takes over a schedule, after a preview of the change of owner", async () => {
  await sam("apply -", file("team"));
  const other = await login("sue", "submitter");

  const denied = [
    await olga("apply -", file("team")),
    await other("apply - --take-over", file("team")),
  ];
  const preview = await olga("apply - --take-over --dry-run", file("team"));
  const before = await ownerOf("team");
  await olga("apply - --take-over", file("team"));

  expect(denied.map(({ err }) => err.includes("belongs to another user"))).toEqual([true, true]);
  expect(denied[0]?.err).toContain("--take-over");
  expect(preview.out).toContain("owner; passes from sam to olga");
  expect([before, await ownerOf("team")]).toEqual(["user/sam", "user/olga"]);
  expect((await firstJob((await olga("schedule run team")).out))?.principal).toBe("user/olga");
});

test("a submitter learns which role can run another user's schedule", async () => {
  await olga("apply -", file("shared"));

  expect((await sam("schedule run shared")).err).toMatch(/run it unless it has here.*"team: NAME"/);
});

test("a take-over needs the new owner's access to secrets and uploads", async () => {
  value(await admin.setSecret({ name: "sams", value: Uint8Array.of(1), users: ["sam"] }));
  const source = join(directory, "source");
  mkdirSync(source);
  writeFileSync(join(source, "a.txt"), "a");
  const withSecret = file("secret", { run: "x", secrets: ["sams"] });
  await sam("apply -", withSecret);
  await sam("apply -", file("upload", { run: "x", upload: source }));
  const { upload } =
    value(await admin.getSchedule("upload")).schedule?.definition?.jobs[0]?.spec ?? {};

  const secret = await olga("apply - --take-over --dry-run", withSecret);
  const byHash = await olga("apply - --take-over", file("upload", { run: "x", upload }));
  const byFiles = await olga("apply - --take-over", file("upload", { run: "x", upload: source }));

  expect(secret.err).toContain("secret sams");
  expect(byHash.err).toContain("not uploaded");
  expect([byFiles.code, await ownerOf("upload")]).toEqual([0, "user/olga"]);
});

test("an administrator cannot change what another user's parameters do", async () => {
  await sam("apply -", file("fixed"));
  const widened = { ...FLOW, parameters: [{ name: "region", default: "eu" }] };

  const jobs = await alice("apply -", file("fixed", widened));
  const timing = await alice("apply -", file("fixed", { ...FLOW, every: "12h" }));

  expect(jobs.err).toContain("only its owner can change its jobs");
  expect([timing.code, await ownerOf("fixed")]).toEqual([0, "user/sam"]);
});

test("schedule add creates a schedule, and replaces one only on request", async () => {
  const line = "schedule add tidy --cron @daily --timezone Europe/Paris --driver auto --retries 2";

  const results = [
    await sam(`${line} -- echo a`),
    await sam(`${line} -- echo a`),
    await sam(`${line} -- echo b`),
    await sam(`${line} --replace -- echo c`),
  ];

  expect(results.map(({ code }) => code === 0)).toEqual([true, true, false, true]);
  expect(value(await admin.getSchedule("tidy")).schedule?.definition).toMatchObject({
    cron: "@daily",
    timezone: "Europe/Paris",
    jobs: [{ spec: { name: "tidy", command: ["echo", "c"], retries: { count: 2 } } }],
  });
  expect((await sam("schedule run tidy -p a=b")).err).toContain("has no parameters");
  expect((await sam("schedule add x -- true")).err).toContain("--cron");
  expect((await sam("schedule add x --cron nope -- true")).err).toContain("cron");
});

const TOKYO = { cron: "0 2 * * *", timezone: "Asia/Tokyo", driver: "auto", run: "true" };
const needing = (name: string) => ({ needs: [name], driver: "auto", run: "true" });

test.each([
  ["the cluster", {}, "2026-12-01T02:00+09:00"],
  ["the file", { middle: { ...TOKYO, cron: "0 5 * * *" } }, "2026-12-01T05:00+09:00"],
  ["both", { middle: needing("source") }, "2026-12-01T02:00+09:00"],
])("a flow from a schedule without times takes those in %s", async (_, others, time) => {
  await sam("apply -", { schedules: { source: TOKYO, middle: needing("source") } });
  const document = { schedules: { ...others, last: needing("middle") } };

  const { out } = await sam("flow run - --schedule last --date 2026-12-01", document);
  const posted = await post("/v1/flows?schedule-name=last&scheduled-date=2026-12-01", document);

  for (const id of [out.trim(), ((await posted.json()) as { id: string }).id]) {
    const flow = JSON.parse((await alice(`flow show ${id} -o json`)).out);
    expect(new Date(flow.scheduledAt)).toEqual(new Date(time));
  }
});

test.each([
  [{}, "takes its times from other: schedule other not found"],
  [{ other: { ...TOKYO, timezone: "Mars" } }, "takes its times from other: timezone"],
  [{ other: needing("last") }, "cycle"],
])("a flow from a schedule whose times are unknown is rejected: %j", async (others, message) => {
  const document = { schedules: { ...others, last: needing("other") } };

  expect((await sam("flow run - --schedule last", document)).err).toContain(message);
});

test("a run whose values are the defaults is an ordinary one, which may replace another", async () => {
  await sam("apply -", file("valued", { ...FLOW, overlap: "replace" }));
  await sam("schedule run valued");

  const other = await sam("schedule run valued -p region=us");
  const same = await sam("schedule run valued -p region=eu");

  expect(other.err).toContain("is still running");
  expect(same.code).toBe(0);
});
