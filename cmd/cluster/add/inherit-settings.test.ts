import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Client } from "../../../engine/client/client.ts";
import type { NodeConfig } from "../../../engine/model/node/node-config.ts";
import type { GivenSettings } from "../../../engine/model/wire/backup-manifest.ts";
import { nodeSettings } from "../../agent/settings/node-settings.ts";
import type { World } from "../../cli/world.ts";
import { awaitEqualSettings, chooseSource } from "./copy-settings.ts";
import { HostNode } from "./host-node.ts";
import { inheritSettings, storeSettings } from "./inherit-settings.ts";
import type { NodeFlags, Replies } from "./messages.ts";

const HOUR = 3_600_000;
const MAIL = {
  "notify-smtp": "smtp://mail.example",
  "notify-smtp-user": "nl",
  "notify-smtp-password-file": "/elsewhere/password",
  "notify-from": "nl@example.com",
  "notify-domain": ["example.com"],
};

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "nl-inherit-"));
});
afterEach(() => rmSync(dir, { recursive: true }));

const heir = (flags: NodeFlags = {}) => ({
  directory: dir,
  flags,
  check: async () => void (await configWith(flags)),
});

const store = (settings: GivenSettings, mailPassword?: string): Promise<Replies["inherited"]> =>
  storeSettings({ settings, mailPassword, contents: {} }, heir());

async function configWith(given: NodeFlags = {}, env: World["env"] = {}): Promise<NodeConfig> {
  const typed = { dir, ...given };
  return (await nodeSettings(typed, { env } as World)).config;
}

test("a server inherits the cluster's settings, and none of the other machine's", async () => {
  const { copied } = await store({ "keep-jobs": "9h", "notify-host": ["chat"], allow: ["plain"] });

  expect(copied).toEqual(["keep-jobs", "notify-host"]);
  expect(await configWith()).toMatchObject({
    keepJobsMillis: 9 * HOUR,
    notifications: { hosts: ["chat"] },
  });
  expect((await configWith({ "keep-jobs": "1h" })).keepJobsMillis).toBe(HOUR);
  expect((await configWith({}, { NL_KEEP_JOBS: "1h" })).keepJobsMillis).toBe(HOUR);
});

test("the password is stored privately, and used only with its mail server", async () => {
  const reply = await store(MAIL, "hunter2\n");

  const { mail } = (await configWith()).notifications;
  const other = (await configWith({ "notify-smtp": "smtp://other" })).notifications.mail;

  expect(readFileSync(mail?.login?.passwordFile ?? "", "utf8")).toBe("hunter2\n");
  expect(readdirSync(dir).map((name) => statSync(join(dir, name)).mode & 0o77)).toEqual([0, 0]);
  expect(JSON.stringify(reply)).not.toContain("hunter2");
  expect(other?.login).toBeNull();
});

test("a copy that the server's own flag overrides is named, with the way to remove that", async () => {
  const source = { settings: { "keep-jobs": "9h", placement: "spread" }, contents: {} };

  const { warnings } = await storeSettings(
    source,
    heir({ "keep-jobs": "1h", placement: "spread" }),
  );

  expect(warnings).toEqual([expect.stringContaining("--keep-jobs=")]);
});

test("a repetition copies changes and removals", async () => {
  await store(MAIL, "old");

  const changes = [await store(MAIL, "old"), await store(MAIL, "new"), await store({})];

  expect(changes.map(({ isChanged }) => isChanged)).toEqual([false, true, true]);
  expect(readdirSync(dir)).toEqual([]);
});

test("no mail setting is copied without the password", async () => {
  const { copied, warnings } = await store({ ...MAIL, "keep-jobs": "9h" });

  expect(copied).toEqual(["keep-jobs"]);
  expect(warnings).toEqual([expect.stringContaining("mail settings were not copied")]);
});

test("a password that the source cannot read now is not forgotten", async () => {
  await store(MAIL, "hunter2");

  const { isChanged, warnings } = await store(MAIL);

  expect([isChanged, warnings.length]).toEqual([false, 1]);
  expect((await configWith()).notifications.mail?.login?.user).toBe("nl");
});

test.each([
  ["cat >>/var/log/alerts", true],
  ["TOKEN='a b' /bin/sh -c 'exit 0'", true],
  ["cd /srv && ./notify", true],
  ["/nowhere/notify --token s3cret", false],
  ["sh /nowhere/notify.sh", false],
  ["no-such-program", false],
])("the command %j is copied: %p", async (line, isCopied) => {
  const { copied, warnings } = await store({ "notify-command": line });

  expect([copied.length, warnings.length]).toEqual(isCopied ? [1, 0] : [0, 1]);
});

test("an empty flag removes an inherited setting", async () => {
  await store({ "keep-jobs": "9h", "notify-host": ["chat"] });

  await inheritSettings({ address: null }, { ...heir(), flags: { "notify-host": [""] } });

  const { keepJobsMillis, notifications } = await configWith();
  expect([keepJobsMillis, notifications.hosts]).toEqual([9 * HOUR, []]);
});

test("a copy is undone if the server would not start with it", async () => {
  await store({ ...MAIL, "keep-jobs": "9h" }, "hunter2");
  const flags = { "notify-from": "two@example.com" };

  const { warnings } = await storeSettings({ settings: {}, contents: {} }, heir(flags));

  expect(warnings).toEqual([expect.stringContaining("--notify-from requires --notify-smtp")]);
  expect((await configWith(flags)).keepJobsMillis).toBe(9 * HOUR);
});

test("a flag is checked together with the settings that the server has copied", async () => {
  const flags = { dir, "notify-smtp": "smtp://other" };
  const host = new HostNode(join(dir, "nl"), flags, { world: { env: {} } as World });
  await expect(host.checkSettings()).rejects.toThrow("requires --notify-from");

  await store(MAIL, "hunter2");

  await host.checkSettings();
});

const keeps = (millis: number) => ({ "nl.settings/keep-jobs-millis": `${millis}` });

test.each([
  ["a node of nl up", { ...keeps(1), "nl.settings/up": "" }, keeps(2), "voter"],
  ["the leader among equals", keeps(1), keeps(1), "leader"],
  ["a server that keeps jobs longer", keeps(2), keeps(1), "voter"],
  [
    "a server with settings that the leader lacks",
    { ...keeps(1), "nl.settings/notify-host": "1" },
    keeps(1),
    "voter",
  ],
  ["a leader that has not published its settings", keeps(2), {}, "leader"],
  ["no follower that has not published its settings", {}, keeps(1), "leader"],
])("the source is %s", (_, voter, leader, expected) => {
  const nodes = Object.entries({ voter, leader }).map(([id, labels]) => ({
    id,
    labels,
    roles: ["server"],
  }));
  const servers = nodes.map(({ id }) => ({ nodeId: id, role: id }));

  expect(chooseSource(servers, nodes)?.nodeId).toBe(expected);
});

test("the summary waits until the copied settings are published", async () => {
  const server = (digest = "") => ({
    roles: ["server"],
    labels: { ...keeps(1), "nl.settings/notify-host": digest },
  });
  const digests = ["old", "new", "unread"];
  const listNodes = async () => ({
    ok: true,
    value: { nodes: [server("new"), server(digests.shift())] },
  });

  await awaitEqualSettings({ listNodes } as unknown as Client);

  expect(digests).toEqual(["unread"]);
});
