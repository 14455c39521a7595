import { expect, test } from "bun:test";
import { defaultNodeConfig } from "../../../engine/model/node/default-node-config.ts";
import { machineIdentity, machineIdLabels } from "../../../engine/model/node/machine-id.ts";
import { defaultAccount } from "./default-account.ts";

const labelsOf = (id: string, account = "me") => machineIdLabels(id, { account, directory: "/" });

const defaults = defaultNodeConfig({ cores: 1, profile: "development" });
const permissions = { ...defaults.permissions, machine: "box" };
const config = { ...defaults, permissions };
const HOST = { config, login: { name: "me", uid: 1_000 }, labels: labelsOf("second") };
const accounts = [
  { ...HOST.login, gid: 1_000, home: "/", principal: "user/bea", needsAdmin: true },
];

const OFFERED = { account: "ann=me" };
const WARNED = { warning: expect.stringContaining("another node has the host name box") };

test.each([
  ["another host name", "desk", labelsOf("first"), OFFERED],
  ["the same machine and account", "box", labelsOf("second"), OFFERED],
  ["another machine of the same name", "box", labelsOf("first"), WARNED],
  ["another account of the same machine", "box", labelsOf("second", "ann"), WARNED],
  ["an unknown machine of the same name", "box", {}, WARNED],
])("no job moves away from a node with %s", (_, machine, labels, expected) => {
  const nodes = [{ machine, labels: machineIdentity(labels) }];

  expect(defaultAccount({ user: "ann", nodes }, HOST)).toEqual(expected);
});

test.each<[string, Partial<Parameters<typeof defaultAccount>[1]>]>([
  ["root", { login: { name: "root", uid: 0 } }],
  ["a login without a name", { login: null }],
  ["a login that the flag rejects", { login: { name: "CORP\\me", uid: 1_000 } }],
  ["the production profile", { config: { permissions, profile: "production" } }],
  [
    "a node that has accounts",
    { config: { ...config, permissions: { ...permissions, accounts } } },
  ],
])("there is no default for %s", (_, change) => {
  expect(defaultAccount({ user: "ann", nodes: [] }, { ...HOST, ...change })).toEqual({});
});
