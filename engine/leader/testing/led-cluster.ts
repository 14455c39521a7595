import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobId, NodeId } from "../../model/ids.ts";
import type { LocalTasks } from "../../platform/local-tasks.ts";
import type { ResultReader } from "../../platform/result-reader.ts";
import type { Timers } from "../../platform/timers.ts";
import { FakeCluster, type FakeNode } from "../../replica/testing/fake-cluster.ts";
import type { RegisterNode } from "../../state/command.ts";
import { createLeaderDuties, type LeaderDuties } from "../leader-duties.ts";
import { LEADER_DEFAULTS } from "../settings.ts";

export type Led = { readonly node: FakeNode; readonly duties: LeaderDuties };

/** Leaders' duties without executors: the tests are the workers. */
export class LedCluster extends FakeCluster {
  readonly led: readonly Led[];
  readonly lowOnDisk = new Set<NodeId>();
  /** Never answers unless a test replaces `read`. */
  readonly results: ResultReader = { read: () => {}, readBlob: () => {} };
  /** Never completes a call by itself. */
  readonly localStops: Parameters<LocalTasks["stop"]>[] = [];
  /** The nodes that last started before a reboot of the leader's machine. */
  readonly rebooted = new Set<string>();
  readonly greeted: NodeId[] = [];
  /** The level and message of each line. */
  readonly logged: string[] = [];
  /** The times at which a timer of a duty fired. */
  readonly wakeUps = new Set<number>();

  constructor(size: number, featureLevel = FEATURE_LEVEL) {
    super(size, undefined, size, featureLevel);
    const { clock, random } = this.world;
    const timers: Timers = {
      soon: (callback) => this.world.timers.soon(callback),
      after: (millis, callback) =>
        this.world.timers.after(millis, () => {
          this.wakeUps.add(clock.monotonicMillis());
          callback();
        }),
    };
    this.led = this.nodes.map((node) => {
      const { replica, nodeId } = node;
      const logger = {
        log: (level: string, message: string) => this.logged.push(`${level} ${message}`),
      };
      const settings = LEADER_DEFAULTS;
      const isDiskLow = () => this.lowOnDisk.has(nodeId);
      const options = {
        version: "test",
        nodeId,
        replica,
        clock,
        timers,
        random,
        logger,
        settings,
        notifier: { send: () => {} },
        isDiskLow,
        results: this.results,
        localTasks: {
          hasRebooted: ({ id }: { readonly id: NodeId }) => this.rebooted.has(id),
          stop: (...call: Parameters<LocalTasks["stop"]>) => this.localStops.push(call),
        },
        leaderLink: {
          greet: (to: { readonly nodeId: NodeId }, done: () => void) => {
            this.greeted.push(to.nodeId);
            timers.soon(done);
          },
        },
      };
      return { node, duties: createLeaderDuties(options) };
    });
    this.start();
  }

  leading(): Led {
    const leader = this.leader();
    const found = this.led.find(({ node }) => node === leader);
    if (found === undefined) throw new Error("no duties");
    return found;
  }

  register(nodeId: string, featureLevel = FEATURE_LEVEL): void {
    this.leading().duties.register(registration(nodeId, featureLevel), () => {});
    this.world.advance(20);
  }

  liveness(nodeId: string): string | undefined {
    return this.leading().node.replica.view.nodes.get(nodeId as NodeId)?.liveness;
  }
}

export const numbered = (number: number): JobId => String(number).padStart(12, "0") as JobId;

export const registration = (nodeId: string, featureLevel = FEATURE_LEVEL): RegisterNode => ({
  nodeId: nodeId as NodeId,
  peerId: Number(nodeId.slice(1)) as RegisterNode["peerId"],
  storeId: `store-${nodeId.slice(1)}`,
  roles: ["server", "worker"],
  rpcAddress: "127.0.0.1:7171",
  httpAddress: "127.0.0.1:7181",
  cpuMillis: 1_000,
  memoryBytes: 1024 ** 3,
  slots: 1,
  drivers: ["plain"],
  labels: {},
  featureLevel,
  version: "test",
});
