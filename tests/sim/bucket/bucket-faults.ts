import type { NodeId } from "../../../engine/model/ids.ts";
import type { SimCluster } from "../cluster.ts";
import type { SimNode } from "../node/sim-node.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { SimObjectService } from "./sim-object-service.ts";

export type SimSettings = {
  /** A URL, `off`, or empty. */
  readonly store: string;
  /** `other` is an empty service that works. `denied` stands for wrong keys. */
  readonly service: "main" | "other" | "denied";
  readonly hasRecipient: boolean;
  readonly backupKeep: number;
};

type Options = {
  readonly cluster: SimCluster<SimNode>;
  readonly service: SimObjectService;
  readonly random: SimRandom;
};

export const BACKUP_KEEP = 3;
const BUCKETS = ["first", "second", "third"];
const MISTYPED = "mistyped";
const urlFor = (bucket: string): string => `s3://${bucket}/nl`;

const MISTAKES: readonly Partial<SimSettings>[] = [
  { store: "" },
  { store: "off" },
  { store: "off" },
  { store: urlFor(MISTYPED) },
  { store: urlFor("elsewhere") },
  { service: "denied" },
  { service: "other" },
  { service: "other" },
  { hasRecipient: false },
  { backupKeep: 1 },
];

const STRIKES = [
  "outage",
  "errors",
  "lose",
  "mistake",
  "mistake",
  "mistype",
  "move",
  "off",
] as const;
const MENU_SHARE = 0.6;
const PAUSE_MILLIS = [400, 2_000] as const;
const OUTAGE_MILLIS = [100, 2_500] as const;
const RESTARTS_MILLIS = 800;

/** Faults of the service, and an operator who changes settings. Each seed enables a part of them. */
export class BucketFaults {
  readonly #options: Options;
  readonly #menu: readonly (typeof STRIKES)[number][];
  /** The one server whose settings may differ from the others'. */
  #misconfiguredNode: NodeId | null = null;
  #mistake: Partial<SimSettings> = {};
  #bucket = BUCKETS[0] ?? "";
  #store = urlFor(this.#bucket);
  /** The settings that each server last started with. */
  readonly #started = new Map<NodeId, SimSettings>();
  #isStopped = false;

  constructor(options: Options) {
    this.#options = options;
    this.#menu = STRIKES.filter(() => options.random.chance(MENU_SHARE));
    options.service.deniedBuckets.add(MISTYPED);
  }

  /** The `store` setting of every server but the one with a mistake. */
  get store(): string {
    return this.#store;
  }

  get hasMistake(): boolean {
    return Object.keys(this.#mistake).length > 0;
  }

  isOff(nodeId: NodeId): boolean {
    return this.#started.get(nodeId)?.store === "off";
  }

  /** For a server that is starting. */
  takeSettings(nodeId: NodeId): SimSettings {
    const settings = this.#settings(nodeId);
    this.#started.set(nodeId, settings);
    return settings;
  }

  start(): void {
    const { cluster, random } = this.#options;
    this.#later(random.between(...PAUSE_MILLIS), () => {
      if (this.#menu.length === 0 || this.#store === "off") return;
      const strike = random.pick(this.#menu);
      cluster.observer.traceLine(() => `bucket fault: ${strike}`);
      this.#strike(strike);
      this.#restartChanged();
      this.start();
    });
  }

  /** A former bucket may stay unreadable, and one server of several may keep its mistake. */
  stop(): void {
    const { cluster, service, random } = this.#options;
    this.#isStopped = true;
    service.errorChance = 0;
    if (random.chance(0.5)) for (const bucket of BUCKETS) service.deniedBuckets.delete(bucket);
    if (this.#store !== "off") this.#store = urlFor(this.#bucket);
    const mayStay = cluster.peers.length >= 3 && this.#mistake.service !== "other";
    if (!mayStay || this.#store === "off" || random.chance(0.3)) this.#mistake = {};
    if (this.hasMistake) cluster.observer.coverage.keptMistakes += 1;
    this.#restartChanged();
  }

  #strike(strike: (typeof STRIKES)[number]): void {
    const { cluster, service, random } = this.#options;
    const { coverage } = cluster.observer;
    switch (strike) {
      case "outage":
      case "errors":
        coverage.bucketOutages += 1;
        service.errorChance = strike === "outage" ? 1 : 0.1;
        this.#later(random.between(...OUTAGE_MILLIS), () => {
          service.errorChance = 0;
        });
        return;
      case "lose":
        this.#loseObjects();
        return;
      case "mistake":
        this.#makeMistake();
        return;
      case "mistype":
        this.#store = urlFor(this.#store === urlFor(MISTYPED) ? this.#bucket : MISTYPED);
        return;
      case "move":
        this.#move();
        return;
      case "off":
        if (random.chance(0.2)) this.#store = "off";
        return;
    }
  }

  #loseObjects(): void {
    const { service, random } = this.#options;
    for (const url of service.objects.keys()) {
      if (url.includes("/data/") && random.chance(0.3)) service.lose(url);
    }
  }

  /** A mistake matters most on the leader. */
  #makeMistake(): void {
    const { cluster, random } = this.#options;
    const { members } = cluster.observer;
    this.#misconfiguredNode ??= random.pick(members).nodeId;
    this.#mistake = random.pick(MISTAKES);
    const peer = members.find(({ nodeId }) => nodeId === this.#misconfiguredNode)?.peerId;
    this.#later(RESTARTS_MILLIS + random.between(200, 1_000), () => {
      const leader = cluster.leader();
      if (leader === null || peer === undefined) return;
      cluster.within(leader, ({ replica }) => replica.transferLeader(peer, () => {}));
    });
  }

  /** The keys may be limited to the new bucket. */
  #move(): void {
    const { service, random } = this.#options;
    if (random.chance(0.5)) service.deniedBuckets.add(this.#bucket);
    this.#bucket = random.pick(BUCKETS);
    service.deniedBuckets.delete(this.#bucket);
    this.#store = urlFor(this.#bucket);
  }

  #restartChanged(): void {
    const { cluster, random } = this.#options;
    for (const { nodeId, peerId } of cluster.observer.members) {
      cluster.time.after(random.between(1, RESTARTS_MILLIS), () => {
        const isCurrent = Bun.deepEquals(this.#started.get(nodeId), this.#settings(nodeId));
        if (isCurrent || cluster.process(peerId) === null) return;
        cluster.observer.coverage.changedSettings += 1;
        cluster.crash(peerId, "process");
        cluster.time.after(random.between(1, 100), () => cluster.start(peerId));
      });
    }
  }

  #settings(nodeId: NodeId): SimSettings {
    const mistake = nodeId === this.#misconfiguredNode ? this.#mistake : {};
    const store = this.#store;
    return { store, service: "main", hasRecipient: true, backupKeep: BACKUP_KEEP, ...mistake };
  }

  #later(millis: number, act: () => void): void {
    this.#options.cluster.time.after(millis, () => {
      if (!this.#isStopped) act();
    });
  }
}
