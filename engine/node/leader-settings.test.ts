import { describe, expect, onTestFinished, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { defaultNodeConfig } from "../model/node/default-node-config.ts";
import type { NodeConfig } from "../model/node/node-config.ts";
import { settingsLabels } from "../model/node/server-settings.ts";
import { retentionRule } from "../schedules/state/retention/retention-rule.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import { restoreState } from "../state/snapshot/restore-state.ts";
import { decodeState } from "../state/snapshot/state-loader.ts";
import { encodeState } from "../state/snapshot/state-walk.ts";
import { workerInfo } from "../state/testing/temporary-worker.ts";
import { node, nodeInfo, START, TestCluster } from "../state/testing/test-cluster.ts";
import { leaderSettings } from "./leader-settings.ts";
import { publishedLabels } from "./published-labels.ts";

const DAY = 86_400_000;

const keeping = (days: number): NodeConfig => ({
  ...defaultNodeConfig({ cores: 1, profile: "development" }),
  keepJobsMillis: days * DAY,
});

test.each([
  [365, false],
  [null, false],
  [2, true],
])("with keep-jobs of %p days on a lost server, a month-old job expires: %p", (days, expires) => {
  const cluster = new TestCluster({ nodes: 2 });
  for (const [at, one] of [1, days].entries()) {
    const labels = one === null ? {} : settingsLabels(keeping(one));
    cluster.run({ kind: "register-node", node: nodeInfo(at + 1, { labels }) });
  }
  cluster.run({ kind: "register-node", node: workerInfo("w", "store-w") });
  cluster.start(1);
  cluster.finish(1, 0);
  cluster.mark(2, "lost");

  const settings = leaderSettings(keeping(1), { view: cluster.state });
  const rule = retentionRule({ view: cluster.state, now: cluster.now + 30 * DAY, settings }, null);

  expect(rule.hasExpired(cluster.job(1))).toBe(expires);
  expect(settings.keepsLastRuns).toBe(!expires);
});

const VAULT = { digest: async (value: string) => `digest of ${value}` };

test("a new mail password is published without a reload", async () => {
  const directory = mkdtempSync(join(tmpdir(), "nl-labels-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const passwordFile = join(directory, "password");
  const mail = { login: { user: "nl", passwordFile } };
  const config = Object.assign(keeping(1), { notifications: { hosts: [], mail } });
  writeFileSync(passwordFile, "old");
  const labels = await publishedLabels(config, VAULT);
  writeFileSync(passwordFile, "new\n");

  const before = labels();
  while (labels() === before) await setImmediate();

  expect(labels()).not.toEqual(before);
  expect(labels()).toEqual(settingsLabels(config, "digest of new"));
});

test("a reload changes what is published", async () => {
  const config = keeping(1);
  const labels = await publishedLabels(config, VAULT);
  labels();

  Object.assign(config, { keepJobsMillis: 2 * DAY, given: { "keep-jobs": "2d" } });

  expect(labels()).toEqual(settingsLabels(keeping(2)));
});

/** The servers n1, n2, … with these values of `keep-jobs`. */
class Servers extends TestCluster {
  constructor(days: readonly number[], loaded = {}) {
    super({ nodes: days.length, ...loaded });
    for (const [at, one] of days.entries()) this.restart(at + 1, one);
  }

  restart(number: number, days: number): void {
    const info = { labels: settingsLabels(keeping(days)) };
    this.run({ kind: "register-node", node: nodeInfo(number, info) });
  }

  removeServer(number: number): void {
    this.run({ kind: "leave-node", nodeId: node(number), deadlineMillis: 0 });
    this.run({ kind: "forget-node", nodeId: node(number) });
  }
}

const keptDays = (view: ClusterView): number =>
  leaderSettings(keeping(1), { view }).jobsKeptMillis / DAY;

describe("the longest keep-jobs", () => {
  test("outlasts its server, a restart, further removals and a snapshot", () => {
    const servers = new Servers([365, 7, 7]);

    servers.removeServer(1);
    servers.restart(2, 7);
    servers.restart(3, 8);
    servers.removeServer(2);

    const loaded = decodeState(encodeState(servers.state));
    expect(loaded.ok && keptDays(loaded.value)).toBe(365);
  });

  test("of a removed server ends when every server has a new value", () => {
    const servers = new Servers([365, 7, 7]);
    servers.removeServer(1);

    servers.restart(2, 30);
    const meanwhile = keptDays(servers.state);
    servers.restart(3, 30);

    expect([meanwhile, keptDays(servers.state)]).toEqual([365, 30]);
  });

  test("is not passed on while another server has it", () => {
    const servers = new Servers([365, 365, 7]);

    servers.removeServer(1);
    servers.restart(2, 7);

    expect(keptDays(servers.state)).toBe(7);
  });

  test.each([
    [[7, 365], 365],
    [[365, 365], 7],
  ])("of %p is %d after a restore on a server with 7", (days, expected) => {
    const bootstrap = { clusterId: "new", clusterName: "dev", at: START, members: [nodeInfo(1)] };

    const restored = new Servers([7], { state: restoreState(new Servers(days).state, bootstrap) });

    expect(keptDays(restored.state)).toBe(expected);
  });
});
