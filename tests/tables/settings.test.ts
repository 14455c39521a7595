import { afterAll, describe, expect, spyOn, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hostSettingsOf } from "../../cmd/agent/host-settings-of.ts";
import { readNodeConfig } from "../../cmd/agent/settings/read-node-config.ts";
import { SETTINGS } from "../../cmd/agent/settings/settings.ts";
import type { FlagValue } from "../../cmd/cli/args.ts";
import { createCertificates } from "../../engine/notifications/testing/mail-server.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-settings-"));
afterAll(() => rmSync(directory, { recursive: true }));

function fileWith(name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

const [ONE, OTHER] = [await createCertificates(), await createCertificates()];
const issuers = (host: string): string =>
  JSON.stringify([{ issuer: `https://${host}`, audience: "nl" }]);

/** Two values for a setting, by its name or else by the form of its value. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  N: ["2000", "3000"],
  SIZE: ["3Gi", "4Gi"],
  TIME: ["2h", "3h"],
  DIR: ["/srv/a", "/srv/b"],
  FILE: [fileWith("a", "a"), fileWith("b", "b")],
  URL: ["https://a.example", "https://b.example"],
  PORT: ["7001", "7002"],
  ROLE: ["viewer", "operator"],
  "PORT|off": ["7001", "off"],
  "URL|off": ["s3://bucket", "off"],
  "KEY=VALUE": ["a=1", "b=2"],
  "CLAIM=VALUE": ["a=1", "a=2"],
  "DIR[:ro]": ["/srv/a", "/srv/b:ro"],
  account: ["ann=root", "bea=nobody"],
  allow: ["host-network", "root-user"],
  "backup-recipient": [`age1${"q".repeat(58)}`, `age1${"p".repeat(58)}`],
  "notify-domain": ["a.example", "b.example"],
  compat: ["nomad-lite", "conductor"],
  driver: ["docker", "plain"],
  gpu: ["0", "1"],
  "hold-level": ["14", "15"],
  "notify-ca": [fileWith("one.pem", ONE.caPem), fileWith("other.pem", OTHER.caPem)],
  "notify-from": ["a@example.com", "b@example.com"],
  "notify-smtp": ["smtp://a", "smtps://a"],
  "oidc-issuers": [issuers("a"), issuers("b")],
  "oidc-role": ["a=viewer", "b=operator"],
  "sandbox-etc": ["/etc/a", "/etc/b"],
  volume: ["a=/srv/a", "b=/srv/b"],
};

/** What a setting needs to have an effect, where its row names less. */
const NEEDS: Readonly<Record<string, object>> = {
  objectStore: { store: "s3://bucket" },
  gpu: { allow: ["gpus"] },
  "compat-role": { "compat-port": "7001" },
};

function valuesOf(name: string): readonly FlagValue[] {
  const setting = SETTINGS[name];
  if (setting?.valueHint === undefined) return [true, false];
  const { type } = setting as { readonly type?: { readonly values?: readonly string[] } };
  const values = VALUES[name] ?? type?.values ?? VALUES[setting.valueHint] ?? ["a", "b"];
  // Both together must differ from each alone.
  return setting.repeats ? [...values.map((one) => [one]), values] : values;
}

function configWith(name: string, value: FlagValue) {
  using _ = spyOn(process, "getuid" as never).mockReturnValue(0 as never);
  const { field = "", companions } = SETTINGS[name] ?? {};
  return readNodeConfig({ ...companions, ...NEEDS[field], ...NEEDS[name], [name]: value });
}

const distinct = (all: readonly unknown[]): number =>
  new Set(all.map((one) => JSON.stringify(one))).size;

test.each(Object.keys(SETTINGS))("each value of %s gives another configuration", (name) => {
  const configs = valuesOf(name).map((value) => configWith(name, value));

  expect(distinct(configs)).toBe(configs.length);
});

describe("the task host", () => {
  test.each([
    ["plain-fallback", "hasPlainFallback"],
    ["container-reuse", "reusesContainers"],
  ] as const)("gets %s both while it is on and while it is off", (name, field) => {
    const passed = ["on", "off"].map((value) => hostSettingsOf(configWith(name, value))[field]);

    expect(passed).toEqual([true, false]);
  });

  test.each(["sandbox-reuse", "driver", "image", "min-free", "artifact-limit", "store-limit"])(
    "gets each value of %s",
    (name) => {
      const passed = valuesOf(name).map((value) => hostSettingsOf(configWith(name, value)));

      expect(distinct(passed)).toBe(passed.length);
    },
  );
});
