import { expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { restricted } from "../../model/jobs/restricted.ts";
import type { Role } from "../../security/identity.ts";
import type { Attempt } from "../../state/cluster-state.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { job, node, nodeInfo, specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import type { Caller } from "../pipeline/caller.ts";
import { isAdmin, rejectEntry, rejectStart } from "./node-account.ts";

/** Which of alice's jobs reach a node's own account. She calls without the admin role. */

type Labels = Readonly<Record<string, string>>;

const RESERVED: Labels = { "nl.plain": "admins" };
const OWNED: Labels = { "nl.owner": "user/alice" };
const VOLUME: Labels = { "nl.volume/cache": "" };
const ADMIN_ACCOUNT: Labels = { "nl.account/user/alice": "admin" };
const CACHE = { volumes: [{ source: "cache", target: "/c", readOnly: false }] };
const DIRECTORY = { volumes: [{ source: "/a", target: "/a", readOnly: true }] };
const RESTRICTED = restricted({ labels: {} });

const alice = (role: Role): Caller => ({
  principal: { kind: "user", name: "alice", role },
  credential: null,
  deadlineMillis: 0,
  signal: null,
  forwarded: false,
});

function clusterWith(labels: Labels, drivers: readonly string[]): TestCluster {
  const cluster = new TestCluster({ nodes: 1, featureLevel: FEATURE_LEVEL });
  const registered = nodeInfo(1, { labels, drivers, featureLevel: FEATURE_LEVEL });
  cluster.run({ kind: "register-node", node: registered });
  return cluster;
}

test.each<[string, boolean, Partial<JobSpec>, Labels, readonly string[]]>([
  ["requests plain", true, { driver: "plain" }, RESERVED, ["bubblewrap", "plain"]],
  ["may fall back to plain", true, {}, RESERVED, ["plain"]],
  ["may fall back to plain next to Docker", true, {}, RESERVED, ["docker", "plain"]],
  ["is only confined", true, {}, RESERVED, ["landlock", "plain"]],
  ["finds a sandbox", false, {}, RESERVED, ["bubblewrap", "plain"]],
  ["requires a sandbox", false, { driver: "process" }, RESERVED, ["plain"]],
  ["has an image", false, { image: "alpine" }, RESERVED, ["docker", "plain"]],
  ["is restricted", false, RESTRICTED, RESERVED, ["plain"]],
  ["runs where everyone may use plain", false, {}, { "nl.plain": "everyone" }, ["plain"]],
  ["mounts a directory of her own node", true, DIRECTORY, OWNED, ["bubblewrap"]],
  ["mounts a directory that no node offers", false, DIRECTORY, {}, ["bubblewrap"]],
  ["mounts a volume that everyone may use", false, CACHE, { ...OWNED, ...VOLUME }, ["bubblewrap"]],
])("starting a stored job that %s needs the admin role: %p", (_, needs, spec, labels, drivers) => {
  const { state } = clusterWith(labels, drivers);
  // A spec that cannot be read must not end the check.
  const specs = [Uint8Array.of(0xff), encodeSpec(specWith({ driver: "auto", ...spec }))];
  const work = { subject: "schedule s", principal: "user/alice", specs };

  expect(rejectStart(alice("operator"), state, work)?.code).toBe(needs ? "forbidden" : undefined);
  expect(rejectStart(alice("admin"), state, work)).toBeNull();
});

test.each<[string, boolean, Partial<JobSpec>, Labels]>([
  ["may still fall back to plain", true, {}, RESERVED],
  [
    "uses a volume of her node with an image",
    true,
    { ...CACHE, image: "a" },
    { ...OWNED, ...VOLUME },
  ],
  [
    "uses a volume where her account is nl's own",
    true,
    { ...CACHE, user: "7" },
    { ...ADMIN_ACCOUNT, ...VOLUME },
  ],
  ["uses a volume of another node", false, { ...CACHE, user: "7" }, VOLUME],
  [
    "uses a volume, but is restricted",
    false,
    { ...CACHE, ...RESTRICTED, user: "7" },
    { ...OWNED, ...VOLUME },
  ],
  ["has a user, but no volume", false, { user: "7" }, OWNED],
])("entering a job that %s needs the admin role: %p", (_, needs, spec, labels) => {
  const cluster = clusterWith(labels, ["docker", "bubblewrap", "plain"]);
  cluster.submit(1, { driver: "auto", ...spec });
  const attempt = { jobId: job(1), nodeId: node(1), driver: "" } as Attempt;

  const rejection = rejectEntry(alice("operator"), cluster.state, attempt);

  expect(rejection?.code).toBe(needs ? "forbidden" : undefined);
});

test.each([
  ["job", { jobId: job(2), nodeId: node(1) }],
  ["node", { jobId: job(1), nodeId: node(2) }],
])("an attempt whose %s has been removed has no account to protect", (_, ids) => {
  const cluster = clusterWith(RESERVED, ["plain"]);
  cluster.submit(1, { driver: "plain" });

  const attempt = { ...ids, driver: "plain" } as Attempt;

  expect(rejectEntry(alice("operator"), cluster.state, attempt)).toBeNull();
});

test("a node is no administrator", () => {
  expect(isAdmin({ ...alice("admin"), principal: { kind: "node", nodeId: node(1) } })).toBe(false);
});
