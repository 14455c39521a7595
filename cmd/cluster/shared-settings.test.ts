import { afterAll, describe, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { readServerSettings } from "../../engine/api/nodes/read-settings.ts";
import type { Caller } from "../../engine/api/pipeline/caller.ts";
import type { ApiContext } from "../../engine/api/pipeline/context.ts";
import { value } from "../../engine/api/testing/live-cluster.ts";
import type { NodeConfig } from "../../engine/model/node/node-config.ts";
import {
  differingSettings,
  hasMoreThan,
  hasOwnFlag,
  holdsLevel,
} from "../../engine/model/node/server-settings.ts";
import { isCopied, SHARED_SETTINGS, sharedName } from "../../engine/model/node/shared-settings.ts";
import { publishedLabels } from "../../engine/node/published-labels.ts";
import { createCertificates } from "../../engine/notifications/testing/mail-server.ts";
import { nodeSettings } from "../agent/settings/node-settings.ts";
import { runningSettings } from "../agent/settings/running-settings.ts";
import { SETTINGS } from "../agent/settings/settings.ts";
import type { World } from "../cli/world.ts";
import { HostNode } from "./add/host-node.ts";
import { storeSettings } from "./add/inherit-settings.ts";
import { INSTALLATION_FILE } from "./add/installation.ts";
import type { NodeFlags } from "./add/messages.ts";
import { passwordLines, type Restored, restoreFiles } from "./restore-report.ts";

const scratch = mkdtempSync(join(tmpdir(), "nl-shared-"));
afterAll(() => rmSync(scratch, { recursive: true }));

const newDirectory = (): string => mkdtempSync(join(scratch, "node-"));

function fileWith(text: string): string {
  const path = join(newDirectory(), "file");
  writeFileSync(path, text);
  return path;
}

const [ONE, OTHER] = [await createCertificates(), await createCertificates()];
const RECIPIENT = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";

/** Two values of each shared setting, neither of which is its default. */
const EXAMPLES: Readonly<Record<string, readonly [NodeFlags[string], NodeFlags[string]]>> = {
  "notify-host": [["chat"], ["other"]],
  "notify-command": ["cat", "true"],
  "notify-ca": [fileWith(ONE.caPem), fileWith(OTHER.caPem)],
  "notify-smtp": ["smtp://mail", "smtp://other"],
  "notify-smtp-user": ["nl", "other"],
  "notify-smtp-password-file": [fileWith("hunter2"), fileWith("other")],
  "notify-domain": [["example.com"], ["example.org"]],
  "notify-from": ["nl@example.com", "other@example.com"],
  "dashboard-url": ["https://nl", "https://other"],
  "oidc-audience": ["nl", "other"],
  "keep-jobs": ["9h", "8h"],
  "copy-limit": ["1Gi", "2Gi"],
  placement: ["spread", "binpack"],
  "backup-recipient": [[RECIPIENT], [RECIPIENT, await newRecipient()]],
  "backup-every": ["2h", "3h"],
  "backup-keep": ["2", "3"],
};
const ALL: NodeFlags = {
  ...Object.fromEntries(Object.entries(EXAMPLES).map(([name, [first]]) => [name, first])),
  store: "s3://bucket",
  "oidc-issuer": "https://id",
};

async function newRecipient(): Promise<string> {
  const { generateX25519Identity, identityToRecipient } = await import("age-encryption");
  return identityToRecipient(await generateX25519Identity());
}

async function running(typed: NodeFlags, env: World["env"] = {}) {
  const world = { env } as World;
  return runningSettings(typed, world, await nodeSettings(typed, world));
}

const configOf = async (flags: NodeFlags, env?: World["env"]): Promise<NodeConfig> =>
  (await running(flags, env)).config;

async function serverOf(config: NodeConfig) {
  const labels = await publishedLabels(config, { digest: async (text) => text });
  return { id: "", roles: ["server"], labels: labels() };
}

const differences = async (one: NodeConfig, other: NodeConfig) =>
  differingSettings(await serverOf(one), await serverOf(other));

/** What a server answers to another. */
async function answerOf(config: NodeConfig, withMailPassword: boolean) {
  const context = { givenSettings: () => config.given, notifications: () => config.notifications };
  const { json, ...rest } = value(
    await readServerSettings(context as ApiContext, {} as Caller, { withMailPassword }),
  );
  return { settings: JSON.parse(json), ...rest };
}

async function addedTo(source: NodeConfig): Promise<string> {
  const directory = newDirectory();
  writeFileSync(
    join(directory, INSTALLATION_FILE),
    JSON.stringify({ machine: "", flags: {}, how: "", warning: "" }),
  );
  await storeSettings(await answerOf(source, true), {
    directory,
    flags: {},
    check: async () => {},
  });
  return directory;
}

async function restoredFrom(source: NodeConfig): Promise<NodeFlags> {
  const root = newDirectory();
  const oldNodes = [{ id: "old", isServer: true, ...(await answerOf(source, false)) }];
  const restored = { report: { suspended: {} }, oldNodes, servers: null };
  for (const [name, text] of Object.entries(
    restoreFiles(restored as unknown as Restored, ["n1"]),
  )) {
    expect(text).not.toContain("hunter2");
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  return { dir: join(root, "n1"), config: join(root, "settings/old.yaml") };
}

test("each shared setting has an example, and each setting of notifications is shared", () => {
  const unlisted = Object.keys(SETTINGS).filter(
    (name) => SETTINGS[name]?.field === "notifications" && !isCopied(name),
  );

  expect(Object.keys(EXAMPLES).map(sharedName)).toEqual(Object.keys(SHARED_SETTINGS));
  expect(unlisted).toEqual(["notify-smtp-helo"]);
});

test.each(["notifications", "sign-on", "backups"] as const)(
  "only the server with the settings for %s has more than the other",
  async (service) => {
    const [all, none] = [await serverOf(await configOf(ALL)), await serverOf(await configOf({}))];

    expect(hasMoreThan(all, none, service)).toBe(true);
    expect(hasMoreThan(none, all, service)).toBe(false);
    expect(hasMoreThan(all, all, service)).toBe(false);
  },
);

describe.each(Object.entries(EXAMPLES))("%s", (flag, [, second]) => {
  const name = sharedName(flag);

  test("is compared in both directions, also with a server that has no settings", async () => {
    const [all, none] = [await configOf(ALL), await configOf({})];
    const changed = await configOf({ ...ALL, [flag]: second });

    expect(await differences(all, changed)).toEqual([name]);
    expect(await differences(changed, all)).toEqual([name]);
    expect(await differences(all, none)).toContain(name);
    expect(await differences(none, all)).toContain(name);
  });

  test("is restored from a backup", async () => {
    const source = await configOf(ALL);

    expect(await differences(source, await configOf(await restoredFrom(source)))).not.toContain(
      name,
    );
  });

  if (!isCopied(name)) return;

  test("is copied, needs no restart, and can then be changed alone", async () => {
    const source = await configOf(ALL);

    const dir = await addedTo(source);

    expect(await differences(source, await configOf({ dir }))).not.toContain(name);
    expect(SETTINGS[name]?.reloads).toBe(true);
    await new HostNode(
      join(dir, "nl"),
      { dir, [flag]: second },
      { world: { env: {} } as World },
    ).checkSettings();
  });
});

describe("the CA of NODE_EXTRA_CA_CERTS", () => {
  const CHAT = { "notify-host": ["chat"] };
  const envWith = (text: string) => ({
    NODE_EXTRA_CA_CERTS: fileWith(text),
    HTTPS_PROXY: "http://proxy",
  });

  test("reaches an added server and a restore, without a key or a proxy", async () => {
    const source = await configOf(CHAT, envWith(`${ONE.keyPem}\n${ONE.caPem}`));

    const dir = await addedTo(source);

    for (const config of [
      await configOf({ dir }, envWith(OTHER.caPem)),
      await configOf(await restoredFrom(source)),
    ]) {
      expect(config.notifications.ca?.map((pem) => pem.trim())).toEqual([ONE.caPem.trim()]);
    }
    expect(JSON.stringify(await answerOf(source, true))).not.toMatch(/PRIVATE|proxy/);
  });

  test("makes no difference between servers that send nothing", async () => {
    expect(await differences(await configOf({}, envWith(ONE.caPem)), await configOf({}))).toEqual(
      [],
    );
  });

  test("is read again by a reload", async () => {
    const env = envWith(ONE.caPem);
    const { reload } = await running(CHAT, env);

    writeFileSync(env.NODE_EXTRA_CA_CERTS, OTHER.caPem);

    expect(value(await reload()).changed).toEqual(["notify-ca"]);
  });
});

test("a server publishes the level that it holds, and the flags that override a copy", async () => {
  const server = await serverOf(
    await configOf({ "hold-level": "14", "keep-jobs": "1h" }, { NL_COPY_LIMIT: "1Gi" }),
  );

  expect([13, 14].map((level) => holdsLevel(server, level))).toEqual([false, true]);
  expect(holdsLevel(await serverOf(await configOf({})), 14)).toBe(false);
  expect(["keep-jobs", "copy-limit"].map((name) => hasOwnFlag(server, name))).toEqual([
    true,
    false,
  ]);
});

test("a restore names the password file only if this machine lacks it", () => {
  const linesFor = (file: string) => {
    const oldNodes = [
      { id: "n1", isServer: true, settings: { "notify-smtp-password-file": file } },
    ];
    return passwordLines({ oldNodes, servers: null } as unknown as Restored);
  };

  expect(linesFor("/nowhere")).toContain("  /nowhere");
  expect(linesFor(import.meta.path)).toEqual([]);
});

test.each([
  ["/nowhere", "cannot be read"],
  [fileWith(ONE.keyPem), "is not a PEM certificate"],
  [
    fileWith("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"),
    "is not a PEM certificate",
  ],
])("a wrong file in notify-ca is rejected (%#)", async (file, problem) => {
  await expect(configOf({}, { NL_NOTIFY_CA: file })).rejects.toThrow(
    `NL_NOTIFY_CA: ${file} ${problem}`,
  );
});
