import { uploadBlob } from "../../engine/model/blobs/blob-id.ts";
import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import type { UnixMillis } from "../../engine/model/ids.ts";
import type { LimitName } from "../../engine/model/limits.ts";
import { SCHEDULE } from "../../engine/schedules/state/schedule.ts";
import { CREDENTIAL } from "../../engine/state/access/credential.ts";
import { REMOVED_USER } from "../../engine/state/access/removed-user.ts";
import { TEAM } from "../../engine/state/access/team.ts";
import { USER } from "../../engine/state/access/user.ts";
import { FORMER_NODE } from "../../engine/state/cluster/former-node.ts";
import { JOIN_TOKEN } from "../../engine/state/cluster/join-token.ts";
import type { ClusterView } from "../../engine/state/cluster-state.ts";
import type { CommandBody, Outcome } from "../../engine/state/command.ts";
import { CLUSTER_EVENT } from "../../engine/state/events/cluster-event.ts";
import { DEFAULT_RECEIVERS } from "../../engine/state/notifications/default-receivers.ts";
import { FAILING_RECEIVER } from "../../engine/state/notifications/failing-receiver.ts";
import { NOTIFICATION } from "../../engine/state/notifications/notification.ts";
import { QUOTA } from "../../engine/state/quotas/quota.ts";
import { RESOURCE } from "../../engine/state/resources/resource.ts";
import { SECRET } from "../../engine/state/secrets/secret.ts";
import { SLURM_RESERVATION } from "../../engine/state/slurm/slurm-reservation.ts";
import type { RecordKind } from "../../engine/state/store/record-kind.ts";
import { TEMPLATE } from "../../engine/state/templates/template.ts";
import { personalJoinCommands } from "../../engine/state/testing/personal-worker.ts";
import { joinCommands } from "../../engine/state/testing/temporary-worker.ts";
import { node, type TestCluster } from "../../engine/state/testing/test-cluster.ts";
import { putNightly } from "../../engine/state/testing/test-schedule.ts";
import { UPLOAD_LIST } from "../../engine/state/uploads/upload-list.ts";

type Table = {
  /** Adds the entry with this number. */
  readonly add: (cluster: TestCluster, i: number) => Outcome | undefined;
  readonly keys: (view: ClusterView) => readonly unknown[];
};

const keysOf = (kind: RecordKind) => (view: ClusterView) => [...view.records(kind).keys()];

const table = (kind: RecordKind, command: (name: string) => CommandBody): Table => ({
  add: (cluster, i) => cluster.run(command(`x${i}`)),
  keys: keysOf(kind),
});

const setSecret = (name: string): CommandBody => ({
  kind: "set-secret",
  name,
  sealed: "s",
  sealedBy: "k",
  users: [],
  mayChangeAny: false,
});

const personalWorkers = (ownerOf: (i: number) => string): Table => ({
  add: (cluster, i) => {
    const [token, redeem] = personalJoinCommands(`x${i}`);
    cluster.change(token, { principal: ownerOf(i) });
    return cluster.run(redeem);
  },
  keys: ({ nodes, commonNodes }) => [...nodes.keys()].filter((id) => !commonNodes.has(id)),
});

/** How to fill each table that the histories of schedules do not. */
export const OTHER_TABLES = {
  jobs: { add: (cluster, i) => cluster.submit(i), keys: ({ jobs }) => [...jobs.keys()] },
  schedules: table(SCHEDULE, (name) => ({ ...putNightly(), name })),
  listedArchives: table(UPLOAD_LIST, (name) => ({
    kind: "record-upload-list",
    id: uploadBlob(Bun.SHA256.hash(name, "hex")),
    archives: [uploadBlob("a".repeat(64))],
  })),
  users: table(USER, (name) => ({ kind: "set-user", name, role: "viewer", disabled: null })),
  removedUsers: table(REMOVED_USER, (name) => ({ kind: "remove-user", name })),
  teams: table(TEAM, (name) => ({ kind: "set-team", name, members: [] })),
  defaultReceivers: {
    add(cluster, i) {
      const receivers = [{ to: "mailto:ops@example.com", format: "", secret: "", output: 5 }];
      const command = { kind: "set-default-receivers", receivers, mayUseAll: false } as const;
      return cluster.change(command, { principal: `user/x${i}` }).outcomes[0];
    },
    keys: keysOf(DEFAULT_RECEIVERS),
  },
  credentials: table(CREDENTIAL, (credentialId) => ({
    kind: "add-credential",
    credentialId,
    user: "bob",
    role: "viewer",
    note: "",
    expiresAt: 1e12 as UnixMillis,
  })),
  workerNodes: {
    add: (cluster, i) =>
      joinCommands(`x${i}`, { featureLevel: FEATURE_LEVEL })
        .map((one) => cluster.run(one))
        .at(-1),
    keys: ({ nodes }) => [...nodes.keys()].filter((id) => id.startsWith("w")),
  },
  personalWorkers: personalWorkers((i) => `user/u${i}`),
  workersPerUser: personalWorkers(() => "user/bea"),
  joinTokensPerUser: table(JOIN_TOKEN, (name) => personalJoinCommands(name)[0]),
  joinTokens: table(JOIN_TOKEN, (tokenId) => ({
    kind: "create-join-token",
    tokenId,
    secretHash: "h",
    role: "server",
    lifetimeMillis: 60_000,
    uses: 1,
  })),
  secrets: table(SECRET, setSecret),
  quotas: table(QUOTA, (user) => ({ kind: "set-quota", user, running: 1, jobs: 1, share: 1 })),
  resourceAmounts: table(RESOURCE, (name) => ({
    kind: "set-resource",
    name,
    changes: [{ node: "", amount: 1 }],
    replace: false,
  })),
  templateVersions: table(TEMPLATE, (name) => ({ kind: "put-template", name, definition: "a" })),
  slurmReservations: table(SLURM_RESERVATION, () => ({ kind: "reserve-slurm-ids", count: 1 })),
  clusterEvents: table(CLUSTER_EVENT, () => ({ kind: "record-events", term: 1, nodes: [] })),
  failingReceivers: table(FAILING_RECEIVER, (receiver) => ({
    kind: "record-delivery",
    receiver,
    owner: "user/bob",
    host: "example.com",
    problem: "500",
    retryAfterMillis: 0,
    dropped: 0,
  })),
  notifications: {
    add(cluster, i) {
      cluster.start(i, { notify: [{ to: "https://example.com/hook", when: "any", secret: "" }] });
      return cluster.finish(i, 0).outcomes[0];
    },
    keys: keysOf(NOTIFICATION),
  },
  formerNodes: {
    add(cluster, i) {
      cluster.run({ kind: "leave-node", nodeId: node(i), deadlineMillis: 1_000 });
      return cluster.run({ kind: "forget-node", nodeId: node(i) });
    },
    keys: keysOf(FORMER_NODE),
  },
  formerTemplateVersions: {
    ...table(TEMPLATE, (definition) => ({ kind: "put-template", name: "one", definition })),
    keys: (view) => keysOf(TEMPLATE)(view).filter((id) => id !== "one"),
  },
  secretUpdates: {
    ...table(SECRET, () => setSecret("one")),
    keys: (view) => view.records(SECRET).get("one")?.earlierUpdates ?? [],
  },
} satisfies Partial<Record<LimitName, Table>>;
