import { join } from "node:path";
import type { Client } from "@grpc/grpc-js";
import { nodeDirectory } from "../../cmd/data-root/cluster-file.ts";
import { connect, type GrpcClient } from "../../engine/client/grpc-client.ts";
import { ClusterService, type PeerStatus } from "../../proto/gen/nl/v1/cluster.ts";
import { JobsService } from "../../proto/gen/nl/v1/jobs.ts";
import type { Lab, Started } from "./lab/lab.ts";
import { LoadGenerator } from "./lab/load.ts";
import { fetchStatus, startNl, startNode } from "./lab/nl-cluster.ts";
import { moveToOwnDisk, OWN_CORE, onOtherCores } from "./lab/own-machine.ts";
import { createPayload } from "./lab/payload.ts";
import { call, openClient } from "./lab/raw-client.ts";
import { pollUntil, type RunningCluster } from "./lab/running-cluster.ts";
import { median, millis, percentile, ratio } from "./lab/statistics.ts";
import { Writers } from "./lab/writers.ts";
import type { BenchOptions } from "./options.ts";
import type { Figure } from "./raft.ts";

const ENTRIES = Number(process.env["NL_BENCH_CATCH_UP"] ?? 100_000);
const FILLERS = 256;
const FILL_MILLIS = 2_000;
/** Clients whose write latency is compared while the follower is down and while it catches up. */
const WRITERS = 4;
const CATCH_UP_MILLIS_MAX = 120_000;
const CALL_MILLIS = 5_000;
const POLL_MILLIS = 20;
/** A follower within this many entries has caught up. */
const LAG_MAX = 200;
const MEGABYTE = 1024 * 1024;
/** Time for the JIT to compile the writers' code. */
const COMPILE_MILLIS = 5_000;
const MEASURE_MILLIS = 5_000;

/** How fast a follower catches up on 100 k entries, and how that affects write latency. */
export async function catchUpFigures(lab: Lab, options: BenchOptions): Promise<readonly Figure[]> {
  const cluster = await startNl(lab, "catch-up", options);
  const at = cluster.processes.findIndex((process) => process !== cluster.leader);
  const others = cluster.processes.filter((_, index) => index !== at);
  let follower = cluster.processes[at] as Started;
  await lab.stop([follower]);
  moveToOwnDisk(lab, nodeDirectory(join(lab.directory, "catch-up"), `n${at + 1}`));
  const start = (): Started => {
    follower = startNode(lab, "catch-up", { ...options, at, ...OWN_CORE });
    return follower;
  };
  const pids = [process.pid, ...others.map(({ pid }) => pid)];
  const absences: Measured[] = [];
  // Round 0 is a warm-up: the leader's catch-up code has not been compiled yet.
  for (let round = 0; round <= options.rounds; round++) {
    await fill(lab, cluster);
    const measured = await onOtherCores(pids, () => comeBack(lab, cluster, { at, start }));
    await lab.stop([follower]);
    if (round === 0) continue;
    absences.push(measured);
    console.error(`  absence ${round} of ${options.rounds}: ${noteOf(measured)}`);
  }
  await lab.stop(others);
  return figuresOf(absences);
}

type Follower = { readonly at: number; readonly start: () => Started };

type Measured = {
  /** The 99th percentile of the writers' latencies, in milliseconds. */
  readonly before: number;
  readonly meanwhile: number;
  readonly writes: number;
  readonly failed: number;
  readonly caughtUp: CaughtUp;
};

async function comeBack(lab: Lab, cluster: RunningCluster, follower: Follower): Promise<Measured> {
  const writers = new Writers(() => connectClient(cluster), WRITERS);
  await Bun.sleep(COMPILE_MILLIS);
  writers.reset();
  await Bun.sleep(MEASURE_MILLIS);
  const before = writers.latencies();
  const onFirst = (): void => writers.reset();
  const back = follower.start();
  const caughtUp = await watch(lab, { cluster, back, at: follower.at, onFirst });
  const meanwhile = writers.latencies();
  const { failures } = await writers.stop();
  return {
    before: p99Of(before),
    meanwhile: p99Of(meanwhile),
    writes: meanwhile.length,
    failed: failures.length,
    caughtUp,
  };
}

const p99Of = (latencies: readonly number[]): number =>
  percentile(Float64Array.from(latencies).sort(), 0.99);

async function fill(lab: Lab, cluster: RunningCluster): Promise<void> {
  const generator = new LoadGenerator();
  lab.onClose(() => generator.close());
  const missing = await lastIndexOf(cluster);
  while ((await lastIndexOf(cluster)) < missing + ENTRIES) {
    await generator.run({
      target: cluster.target,
      load: { kind: "unary", path: JobsService.submitJob.path, inFlight: FILLERS },
      distinct: false,
      warmUpMillis: 0,
      measureMillis: FILL_MILLIS,
    });
  }
  await generator.close();
}

const connectClient = ({ target }: RunningCluster): GrpcClient =>
  connect({
    addresses: [target.address],
    credentials: { ca: target.caPem, cert: target.certificatePem, key: target.keyPem },
    requestTimeoutMillis: CALL_MILLIS,
  });

type CaughtUp = { readonly entries: number; readonly millis: number; readonly way: string };

async function watch(
  lab: Lab,
  follower: {
    readonly cluster: RunningCluster;
    readonly back: Started;
    readonly at: number;
    /**
     * Called when the leader first hears from the follower, so that process startup is excluded.
     */
    readonly onFirst: () => void;
  },
): Promise<CaughtUp> {
  const client = openClient(follower.cluster.target);
  const nodeId = `n${follower.at + 1}`;
  const limit = { processes: [follower.back], millis: CATCH_UP_MILLIS_MAX };
  const poll = () => peerOf(client, nodeId);
  const first = await pollUntil(lab, limit, async () => {
    const peer = await poll();
    return peer?.active && peer.matchIndex > 0 ? peer : null;
  });
  follower.onFirst();
  const from = performance.now();
  const ways = new Set([first.progress]);
  for (;;) {
    const peer = await poll();
    if (peer !== null) ways.add(peer.progress);
    if (peer?.progress === "replicate" && peer.lag <= LAG_MAX) {
      client.close();
      const way = ways.has("snapshot") ? "by a snapshot" : "from the log";
      const entries = peer.matchIndex - first.matchIndex;
      return { entries, millis: performance.now() - from, way };
    }
    if (performance.now() - from > CATCH_UP_MILLIS_MAX)
      throw new Error("the follower did not catch up");
    await Bun.sleep(POLL_MILLIS);
  }
}

async function peerOf(client: Client, nodeId: string): Promise<PeerStatus | null> {
  const { path, requestSerialize, responseDeserialize } = ClusterService.getStatus;
  const options = { request: requestSerialize({}), deadlineMillis: CALL_MILLIS };
  const status = responseDeserialize(await call(client, path, options));
  return status.peers.find((peer) => peer.nodeId === nodeId) ?? null;
}

async function lastIndexOf({ target }: RunningCluster): Promise<number> {
  const status = await fetchStatus(target);
  if (status === null) throw new Error("the leader is not responding");
  return status.lastIndex;
}

function figuresOf(absences: readonly Measured[]): readonly Figure[] {
  const { bytes } = createPayload({ distinct: false });
  const perSecond = ({ caughtUp }: Measured): number =>
    (caughtUp.entries * bytes) / MEGABYTE / (caughtUp.millis / 1000);
  const ratios = absences.map(({ before, meanwhile }) => meanwhile / before);
  const failed = absences.reduce((sum, one) => sum + one.failed, 0);
  const ways = [...new Set(absences.map(({ caughtUp }) => caughtUp.way))].join(" or ");
  return [
    {
      name: "follower catch-up",
      value: `${median(absences.map(perSecond)).toFixed(1)} MB/s`,
      note: `median of ${absences.length} absences for some ${ENTRIES.toLocaleString("en")} entries, ${ways}`,
    },
    {
      name: `p99 of ${WRITERS} writers meanwhile`,
      value: ratio(median(ratios)),
      note: `median of ${ratios.map(ratio).join(" ")}${failed === 0 ? "" : `; ${failed} writes FAILED`}`,
    },
  ];
}

function noteOf({ before, meanwhile, writes, caughtUp }: Measured): string {
  const entries = caughtUp.entries.toLocaleString("en");
  return (
    `${entries} entries in ${millis(caughtUp.millis)} ms ${caughtUp.way}; p99 of the writers ` +
    `${millis(before)} ms before, ${millis(meanwhile)} ms in ${writes} writes meanwhile`
  );
}
