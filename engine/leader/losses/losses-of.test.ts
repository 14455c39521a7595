import { describe, expect, test } from "bun:test";
import { type Holder, OBJECT_STORE, uploadBlob } from "../../model/blobs/blob-id.ts";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { PeerId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { defaultNodeConfig } from "../../model/node/default-node-config.ts";
import { ISSUER_DEFAULTS } from "../../model/node/issuer-settings.ts";
import type { Losses, MachineLoss } from "../../model/node/losses.ts";
import type { NodeConfig } from "../../model/node/node-config.ts";
import { settingsLabels } from "../../model/node/server-settings.ts";
import { LEADER_SCHEDULE_CALLS } from "../../schedules/leader-plugin.ts";
import type { ScheduleSpec } from "../../schedules/state/schedule.ts";
import { addPersonalWorker } from "../../state/testing/personal-worker.ts";
import { blobId } from "../../state/testing/stored-data.ts";
import { joinCommands, workerInfo } from "../../state/testing/temporary-worker.ts";
import { job, node, nodeInfo, TestCluster } from "../../state/testing/test-cluster.ts";
import { minute, putNightly, scheduledJob } from "../../state/testing/test-schedule.ts";
import { lossWarnings } from "../../ui/view/loss-text.ts";
import { LEADER_DEFAULTS } from "../settings.ts";
import { lossesOf } from "./losses-of.ts";

type Raft = Partial<Record<"voters" | "outgoing" | "down" | "full", readonly number[]>> & {
  /** The first server cannot connect to the others. */
  readonly cut?: readonly [number, ...number[]];
};

const DEFAULTS = defaultNodeConfig({ cores: 1, profile: "development" });
const HASH = "a".repeat(64);
const STORE = { "nl.store": "s3://bucket" };
const ON_DESK = { require: ["nl.host=desk"] };

/** The servers n1, n2, … on these hosts. */
class Fleet extends TestCluster {
  readonly #hosts: readonly string[];

  constructor(hosts = ["desk", "desk", "desk", "a", "b"]) {
    super({ nodes: hosts.length });
    this.#hosts = hosts;
    for (const at of hosts.keys()) this.configure(at + 1, {});
  }

  /** Null stands for a server that publishes no settings. */
  configure(number: number, change: Partial<NodeConfig> | null, more = {}): void {
    const host = this.#hosts[number - 1] ?? "";
    const published = change && settingsLabels({ ...DEFAULTS, ...change });
    const labels = { "nl.host": host, ...published, ...more };
    const info = { labels, rpcAddress: `${host}:${number}`, featureLevel: FEATURE_LEVEL };
    this.run({ kind: "register-node", node: nodeInfo(number, info) });
  }

  schedule(name: string, spec: Partial<JobSpec>, order: Partial<ScheduleSpec> = {}): void {
    this.run({ ...putNightly({ jobs: [scheduledJob(spec)], ...order }), name });
  }

  /** Starts a run of the schedule that the last command has put. */
  fire(name: string): void {
    this.run({
      kind: "fire-schedule",
      name,
      revision: this.state.appliedIndex,
      cause: "due",
      instant: minute(1),
      nextAt: minute(2),
      missedAt: null,
      jobIds: [job(1)],
      flowId: job(1),
      mayChangeAny: false,
    });
  }

  holdUpload(holder: Holder): void {
    const id = uploadBlob(HASH);
    const uploads = [{ id, sizeBytes: 10 }];
    this.run({ kind: "record-blobs", ...noChanges(holder), uploads, added: [id] });
  }

  losses({ voters = [1, 4, 5], outgoing = [], down = [], full = [], cut }: Raft = {}): Losses {
    return lossesOf(
      { view: this.state, now: this.now, settings: LEADER_DEFAULTS },
      {
        voters: voters as PeerId[],
        votersOutgoing: outgoing as PeerId[],
        down: new Set(down.map(node)),
        lowOnDisk: new Set(full.map(node)),
        unreachable: new Map(cut && [[node(cut[0]), cut.slice(1).map(node)]]),
      },
      LEADER_SCHEDULE_CALLS,
    );
  }

  column<Field extends keyof MachineLoss>(field: Field, raft?: Raft): MachineLoss[Field][] {
    return this.losses(raft).machines.map((machine) => machine[field]);
  }
}

test.each<[string, Raft, boolean[]]>([
  ["one voter on each machine", {}, [false, false, false]],
  ["a majority on one machine", { voters: [1, 2, 3, 4, 5] }, [true, false, false]],
  ["two voters", { voters: [1, 4] }, [true, true, false]],
  ["a voter that is down", { down: [5] }, [true, true, false]],
  ["a standby that is down", { down: [2] }, [false, false, false]],
  ["a voter whose disk is full", { full: [5] }, [true, true, false]],
  ["a full disk of the only voter", { voters: [1], full: [1] }, [true, false, false]],
  ["a voter that cannot connect to another", { cut: [4, 5] }, [true, false, false]],
  ["a voter that cannot connect to standbys", { cut: [4, 2, 3] }, [false, false, false]],
  ["an unfinished change", { outgoing: [1, 2, 3] }, [true, false, false]],
])("the quorum is counted by machine, with %s", (_, raft, expected) => {
  expect(new Fleet().column("quorumLost", raft)).toEqual(expected);
});

test("a list of machines survives a loss while two of them are up and offer the account", () => {
  const fleet = new Fleet();
  for (const number of [1, 4]) fleet.configure(number, {}, { "nl.account/user/alice": "" });

  fleet.schedule("both", { here: "/srv", machine: "desk,a" });
  fleet.schedule("one", { here: "/srv", machine: "desk,b" });

  expect(fleet.column("schedules")).toEqual([["one"], [], []]);
  expect(fleet.column("schedules", { down: [1] })).toEqual([[], ["both"], []]);
  expect(fleet.column("schedules", { full: [4] })).toEqual([["both", "one"], [], []]);
});

test("a listed workstation counts while its personal worker is up", () => {
  const fleet = new Fleet();
  fleet.configure(1, {}, { "nl.account/user/alice": "" });
  const { nodeId } = addPersonalWorker(fleet, "user/alice", { labels: { "nl.host": "laptop" } });
  fleet.schedule("etl", { here: "/srv", machine: "desk,laptop" });
  expect(fleet.column("schedules")).toEqual([[], [], []]);

  fleet.run({ kind: "mark-node", nodeId, liveness: "lost" });

  expect(fleet.column("schedules")).toEqual([["etl"], [], []]);
});

test("a stopped schedule with here is explained by a node of its machine", () => {
  const fleet = new Fleet(["a", "desk", "b"]);
  fleet.configure(1, {}, { "nl.account/user/alice": "" });

  fleet.schedule("etl", { here: "/srv", machine: "desk" });

  expect(fleet.losses().stopped[0]?.reason).toStartWith("n2 does not offer a Unix account");
});

test("containers are told apart by a node, and name the others on their host", () => {
  const fleet = new Fleet();
  for (const n of [4, 5]) fleet.configure(n, {}, { "nl.host": "nl", "nl.machine-id/boot": "1" });

  expect(fleet.column("sharesHostWith")).toEqual([[], ["nl (n5)"], ["nl (n4)"]]);
});

describe("a schedule", () => {
  test("needs the only machine that can run it, and so do those that need it", () => {
    const fleet = new Fleet();
    fleet.schedule("anywhere", {});
    fleet.schedule("load", ON_DESK);
    fleet.schedule("model", {}, { needs: ["load"] });
    fleet.schedule("report", { require: ["node=n4"] }, { needs: ["model"] });

    expect(fleet.column("schedules")).toEqual([["load", "model", "report"], ["report"], []]);
    expect(fleet.column("schedules", { down: [1, 2, 3] })).toEqual([[], [], []]);
    expect(fleet.losses({ down: [1, 2, 3] }).stopped).toEqual([
      { name: "load", reason: "n1, n2, n3 are down" },
      { name: "model", reason: "it needs the schedule load" },
      { name: "report", reason: "it needs the schedule model" },
    ]);
  });

  test("stops while its need is invalid", () => {
    const fleet = new Fleet();
    const asEve = { principal: "user/eve" };
    fleet.schedule("load", {});
    fleet.schedule("report", {}, { needs: ["load"] });

    fleet.change({ ...putNightly({}), name: "load", takeOver: true }, asEve);

    expect(fleet.losses().stopped).toEqual([
      { name: "report", reason: "it needs the schedule load, but neither schedule has a team" },
    ]);
  });

  test("stops when the secret of its webhook is removed", () => {
    const fleet = new Fleet();
    const secret = { name: "hook", mayChangeAny: true };
    fleet.run({ kind: "set-secret", ...secret, sealed: "x", sealedBy: "ca", users: [] });
    fleet.schedule("refund", {}, { webhook: { verify: "bearer", secret: "hook" } });
    expect(fleet.losses().stopped).toEqual([]);

    fleet.run({ kind: "remove-secret", ...secret });

    expect(fleet.losses().stopped[0]?.reason).toStartWith("the secret hook is missing");
  });

  test.each([
    ["skip", 1],
    ["queue", 1],
    ["replace", 0],
    ["allow", 0],
  ] as const)("with overlap %s is moved while its run waits for a lost node", (overlap, count) => {
    const fleet = new Fleet();
    fleet.schedule("nightly", { require: ["node=n4"] }, { overlap });
    fleet.fire("nightly");
    fleet.schedule("nightly", ON_DESK, { overlap });
    expect(fleet.losses().stopped).toEqual([]);

    fleet.mark(4, "lost");

    expect(fleet.losses().stopped).toHaveLength(count);
  });

  test("cannot move to a drained or lost node", () => {
    const fleet = new Fleet();
    fleet.schedule("anywhere", {});
    fleet.schedule("pinned", { require: ["node=n4"] });

    fleet.run({ kind: "drain-node", nodeId: node(4), deadlineMillis: 1, message: "" });
    fleet.mark(5, "lost");

    expect(fleet.column("schedules")).toEqual([["anywhere"], [], []]);
    expect(fleet.losses().stopped).toEqual([{ name: "pinned", reason: "n4 is drained" }]);
  });

  test("on all nodes needs every machine", () => {
    const fleet = new Fleet();
    const array = { count: 0, maxParallel: 0, items: [], only: [], allNodes: true };
    fleet.schedule("clean", { array });

    expect(fleet.column("schedules")).toEqual([["clean"], ["clean"], ["clean"]]);
    expect(fleet.losses({ down: [5] }).stopped).toEqual([{ name: "clean", reason: "n5 is down" }]);
  });

  test("runs on a temporary worker, but cannot rely on one", () => {
    const fleet = new Fleet();
    const info = { name: "spot", featureLevel: FEATURE_LEVEL, labels: { "nl.host": "desk" } };
    for (const command of joinCommands("store", info)) fleet.run(command);
    const id = [...fleet.state.nodes.keys()].at(-1) ?? "";
    fleet.run({ kind: "register-node", node: workerInfo(id, "store", info) });
    fleet.schedule("load", ON_DESK);

    expect(fleet.column("schedules")).toEqual([["load"], [], []]);
    expect(fleet.losses({ down: [1, 2, 3] }).stopped).toEqual([]);
  });

  test("that no node can run is named on one machine too, unless it is paused", () => {
    const fleet = new Fleet(["new", "new", "new"]);
    fleet.schedule("load", ON_DESK);
    fleet.run({ ...putNightly({ jobs: [scheduledJob(ON_DESK)] }), paused: true });

    const { machines, stopped } = fleet.losses();

    expect(machines).toEqual([]);
    expect(stopped).toEqual([{ name: "load", reason: "n3 lacks the label nl.host=desk" }]);
  });

  test.each<Holder>([node(4), OBJECT_STORE])(
    "needs the machine with its upload until %s has it",
    (to) => {
      const fleet = new Fleet();
      for (const number of [1, 5]) fleet.configure(number, {}, STORE);
      fleet.schedule("load", { upload: HASH });
      for (const holder of [1, 2]) fleet.holdUpload(node(holder));
      const [before, stopped] = [fleet.column("schedules"), fleet.losses({ down: [1, 2] }).stopped];

      fleet.holdUpload(to);

      expect(before).toEqual([["load"], [], []]);
      expect(stopped).toEqual([{ name: "load", reason: "no node that is up has its upload" }]);
      expect(fleet.column("schedules")).toEqual([[], [], []]);
    },
  );

  test("needs each machine that alone has an archive of its divided upload", () => {
    const fleet = new Fleet();
    const [list, id] = ["1".repeat(64), uploadBlob("2".repeat(64))];
    fleet.holdUpload(node(1));
    fleet.run({ kind: "record-blobs", ...noChanges(node(4)), uploads: [{ id, sizeBytes: 10 }] });
    fleet.run({
      kind: "record-upload-list",
      id: uploadBlob(list),
      archives: [uploadBlob(HASH), id],
    });
    fleet.schedule("load", { upload: list });

    expect(fleet.column("schedules")).toEqual([["load"], ["load"], []]);
    expect(fleet.losses({ down: [4] }).stopped).toMatchObject([{ name: "load" }]);
  });

  test("needs the only machine whose servers can read object storage", () => {
    const fleet = new Fleet();
    fleet.configure(1, {}, STORE);
    fleet.schedule("load", { upload: HASH });
    for (const holder of [node(1), OBJECT_STORE] as const) fleet.holdUpload(holder);

    expect(fleet.column("schedules")).toEqual([["load"], [], []]);
    expect(fleet.losses({ down: [1] }).stopped).toMatchObject([{ name: "load" }]);
  });

  test("is named while the files of a kept run are on one machine", () => {
    const fleet = new Fleet();
    fleet.schedule("load", { artifacts: ["*"] });
    fleet.fire("load");
    fleet.assign(1, 4);
    fleet.finish(1, 0);
    const blobs = [{ id: blobId(1), sizeBytes: 10, content: "files" } as const];
    const sealed = [{ attemptId: fleet.newest(1).id, blobs }];
    fleet.run({ kind: "record-blobs", ...noChanges(node(4)), sealed });
    const before = fleet.column("keptFiles");

    fleet.run({ kind: "record-blobs", ...noChanges(node(1)), added: [blobId(1)] });

    expect(before).toEqual([[], ["load"], []]);
    expect(fleet.column("keptFiles")).toEqual([[], [], []]);
  });
});

describe("settings", () => {
  const allowing = (...hosts: string[]) => ({ notifications: { hosts, command: null } });

  test("that another server lacks may be lost with their machine", () => {
    const fleet = new Fleet(["desk", "a", "b"]);
    fleet.configure(1, allowing("chat.example"));
    fleet.configure(2, { issuers: [{ ...ISSUER_DEFAULTS, url: "https://id", audience: "nl" }] });

    expect(fleet.column("notifications")).toEqual([true, false, false]);
    expect(fleet.column("signOn")).toEqual([false, true, false]);
    expect(fleet.losses().differences).toEqual([
      { setting: "notify-host", groups: [{ nodes: ["n1"] }, { nodes: ["n2", "n3"] }] },
      { setting: "oidc-*", groups: [{ nodes: ["n1", "n3"] }, { nodes: ["n2"] }] },
    ]);
    expect(JSON.stringify(fleet.node(1).labels)).not.toContain("chat");
  });

  test("do not differ by their order, or from those of an older server", () => {
    const fleet = new Fleet(["desk", "a", "b"]);
    fleet.configure(1, allowing("one", "two"));
    fleet.configure(2, allowing("two", "one"));
    fleet.configure(3, null);

    expect(fleet.losses()).toMatchObject({ differences: [], unpublished: ["n3"] });
    expect(fleet.column("notifications")).toEqual([false, false, false]);
  });

  test("for timed backups may be lost with their machine", () => {
    const fleet = new Fleet(["desk", "a", "b"]);

    fleet.configure(1, {}, { "nl.settings/backup-recipient": "1" });

    expect(fleet.column("backups")).toEqual([true, false, false]);
  });

  test("include the mail password", () => {
    const fleet = new Fleet(["desk", "a"]);
    for (const n of [1, 2])
      fleet.configure(n, {}, { "nl.settings/notify-smtp-password-file": `${n}` });

    expect(fleet.losses().differences).toMatchObject([{ setting: "notify-smtp-password-file" }]);
    expect(fleet.column("notifications")).toEqual([true, true]);
  });

  test("of a removed server are reported while its keep-jobs applies, also on one machine", () => {
    const fleet = new Fleet(["desk", "a"]);
    const keepJobsMillis = 2 * DEFAULTS.keepJobsMillis;
    fleet.configure(1, { keepJobsMillis });

    fleet.run({ kind: "leave-node", nodeId: node(1), deadlineMillis: 0 });
    fleet.run({ kind: "forget-node", nodeId: node(1) });

    expect(lossWarnings(fleet.losses())[0]?.text).toMatch(/kept for 14d.*removed server/);
    fleet.configure(2, { keepJobsMillis });
    expect(lossWarnings(fleet.losses())).toEqual([]);
  });

  test("that name a loopback address are at risk even if they are equal", () => {
    const fleet = new Fleet(["desk", "a"]);
    for (const number of [1, 2]) fleet.configure(number, allowing("localhost:9000"));

    expect(fleet.column("notifications")).toEqual([true, true]);
  });
});
