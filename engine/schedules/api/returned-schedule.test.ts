import { afterAll, beforeAll, expect, test } from "bun:test";
import { LiveCluster, value } from "../../api/testing/live-cluster.ts";
import { NO_NOTIFICATIONS } from "../../model/notifications/notification-settings.ts";
import type { Role } from "../../security/identity.ts";

const notifications = { ...NO_NOTIFICATIONS, hosts: ["a.example"] };

let cluster: LiveCluster;
let address: string;
const tokens = new Map<string, string>();

beforeAll(async () => {
  cluster = await LiveCluster.start(1, { node: { notifications } });
  await cluster.leader();
  for (const [user, role] of Object.entries<Role>({ alice: "admin", bob: "submitter" })) {
    const client = await cluster.client({ user, role });
    address = value(await client.getStatus()).webAddress;
    tokens.set(
      user,
      value(await client.createToken({ user: "", role: "", lifetimeMillis: 0 })).token,
    );
  }
  value(
    await (await cluster.client()).setSecret({ name: "s", value: Buffer.from("x"), users: [] }),
  );
  await call("templates/greet", "{parameters: [{name: who}], run: 'echo ${who}'}");
  await call("schedules/first", "{cron: '@yearly', timezone: Asia/Tokyo, driver: auto, run: a}");
});
afterAll(() => cluster.stop());

type Reply = Record<string, unknown>;

async function call(path: string, body?: unknown, user = "alice"): Promise<Reply> {
  const response = await fetch(`${address}/v1/${path}`, {
    method: body === undefined ? "GET" : "POST",
    headers: { authorization: `Bearer ${tokens.get(user)}` },
    body: (typeof body === "string" ? body : JSON.stringify(body)) ?? null,
  });
  return (await response.json()) as Reply;
}

const WITH_PARAMETERS = `{cron: '@yearly', parameters: [{name: v, default: 3.10}],
  defaults: {labels: {v: '\${v}'}}, jobs: {a: {type: greet, parameters: {who: '\${v}'}}}}`;

const KINDS: Readonly<Record<string, string>> = {
  cron: "{cron: '@yearly', timezone: Europe/Paris, except: [2027-01-01], description: d, driver: auto, run: a}",
  every: "{every: 900h, jitter: 1m, paused: true, name: other, timeout: 5m, driver: auto, run: a}",
  at: "{at: '2099-01-01 18:00', timezone: Asia/Tokyo, driver: auto, command: [a]}",
  "catch.up": "{cron: '@yearly', catch_up: all, overlap: skip, driver: auto, run: a}",
  alerts:
    "{cron: '@yearly', alert: {running_for: 1h, failing: true}, notify: 'https://a.example/x', driver: auto, run: a}",
  needs: "{needs: [first], driver: auto, run: a}",
  webhook: "{webhook: {verify: github, secret: s}, timezone: Asia/Tokyo, driver: auto, run: a}",
  template: "{cron: '@yearly', type: greet, parameters: {who: me}}",
  flow: `{cron: '@yearly', timeout: 1h, defaults: {retries: 1}, finally: {z: {driver: auto, run: a}},
    jobs: {gate: {approve: 'Go?'}, b: {run: 'echo \${x}', after: gate, array: 3}}}`,
  parameters: WITH_PARAMETERS,
};

test.each(Object.entries(KINDS))("a returned schedule can be applied: %s", async (name, file) => {
  const path = `schedules/${name}`;
  expect(await call(path, file)).toMatchObject({ change: "created" });
  const { definition, ...record } = await call(path);

  expect(await call(path, record)).toMatchObject({ change: "same" });
  expect(await call(path, { ...record, definition })).toMatchObject({ change: "same" });
  expect(await call(`${path}2`, definition)).toMatchObject({ change: "created" });
  expect(await call(`${path}2`)).toMatchObject({ definition, jobs: record["jobs"] });
});

test("an edit of a record is applied, or rejected if another part contradicts it", async () => {
  const path = "schedules/edited";
  await call(path, WITH_PARAMETERS);
  const { definition, ...record } = await call(path);
  const edit = (from: string, to: string) => JSON.stringify(record).replace(from, to);

  const replies = [
    await call(path, { ...record, definition, cron: "@monthly" }),
    await call(path, { ...record, every: "1h" }),
    await call(path, edit('"priority":50', '"priority":9')),
    await call(path, edit('"default":3.1}', '"default":4}')),
    await call(path, { ...record, cron: "@monthly", paused: true }),
  ];

  expect(replies).toMatchObject([
    { detail: "definition: differs from the other fields" },
    { detail: "every: is not a field of a printed schedule" },
    { hint: "make the change in source.fields" },
    { fields: expect.arrayContaining(["parameters"]) },
    { fields: expect.arrayContaining(["cron", "paused"]) },
  ]);
});

test.each([
  ["env", "{cron: '@yearly', driver: auto, run: a, env: {A: b}}"],
  ["stdin", "{cron: '@yearly', driver: auto, run: a, stdin: b}"],
  [
    "files",
    "{cron: '@yearly', driver: auto, run: a, files: {/work/a: {text: b, executable: true}}}",
  ],
  ["notify", "{cron: '@yearly', driver: auto, run: a, notify: 'https://a.example/x'}"],
  [
    "default",
    "{cron: '@yearly', parameters: [{name: v, default: b}], jobs: {a: {driver: auto, run: a}}}",
  ],
])("a schedule with a hidden %s cannot be applied", async (name, file) => {
  await call(`schedules/${name}`, file);
  const record = await call(`schedules/${name}`, undefined, "bob");

  expect(record).not.toHaveProperty("source");
  for (const body of [record, record["definition"]]) {
    expect(await call("schedules/copy", body, "bob")).toMatchObject({ code: "invalid_spec" });
  }
});

test("without timezone, a request keeps the stored zone, or gets the cluster's default", async () => {
  const once = "{at: '2099-01-01 09:00', driver: auto, run: a}";
  await call("schedules/before", once);
  await call("defaults", { timezone: "Asia/Tokyo" });

  const answers = [await call("schedules/before", once), await call("schedules/after", once)];
  await call("defaults", { timezone: "" });

  expect(answers).toMatchObject([
    { change: "same", nextAt: "2099-01-01T09:00:00.000Z" },
    { change: "created", nextAt: "2099-01-01T00:00:00.000Z" },
  ]);
});

test.each([
  ["jobs", "unexpanded-text", { run: "a", env: { DEST: "~/backups" } }],
  ["flows", "common-exit-code", { jobs: { a: { run: "a", empty_on_exit: 1 } } }],
  ["templates/t", "parameter-syntax", { parameters: [{ name: "p" }], run: "echo $p" }],
  ["schedules/quiet", "empty-notify", { every: "9d", driver: "auto", run: "a", notify: [] }],
  ["schedules/bare", "empty-sandbox", { every: "9d", run: "a" }],
])("POST /v1/%s is rejected by %s, until that is accepted", async (path, name, fields) => {
  expect(await call(path, fields)).toMatchObject({
    code: "invalid_spec",
    detail: expect.stringContaining(`[${name}]`),
  });
  expect(await call(path, { ...fields, accept: [name] })).not.toHaveProperty("code");
});
