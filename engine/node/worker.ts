import { availableParallelism } from "node:os";
import { registerApi } from "../api/grpc/register-api.ts";
import { listenOnLoopback } from "../api/http/loopback-listener.ts";
import { workerHealth } from "../api/http/worker-health.ts";
import { type CallServer, createControlLink, createHostLink } from "../api/nodes/control-link.ts";
import type { Api } from "../api/pipeline/api.ts";
import { CallLog } from "../api/pipeline/call-log.ts";
import { createWorkerApi, type WorkerApiOptions } from "../api/pipeline/worker-api.ts";
import { preferRelay } from "../blobs/prefer-relay.ts";
import { Departure } from "../executor/departure.ts";
import { RemoteExecutor } from "../executor/remote-executor.ts";
import { personalPollMillis } from "../executor/settings.ts";
import { splitAddress } from "../lib/network/host-of.ts";
import type { NlError } from "../model/error-code.ts";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import { NOBODY } from "../model/ids.ts";
import {
  INSTANCE_IS_COPY,
  INSTANCE_LABEL,
  INSTANCE_MUST_WAIT,
  instanceOf,
} from "../model/node/instance.ts";
import { nodeLabels } from "../model/node/node-labels.ts";
import type { ControlLink } from "../platform/control-link.ts";
import type { Platform } from "../platform/ports.ts";
import type { TaskAccess } from "../platform/task-access.ts";
import type { TaskHost } from "../platform/task-host.ts";
import { within } from "../platform/within.ts";
import { proofLabels } from "../security/machine-proof.ts";
import type { RegisterNode } from "../state/command.ts";
import { markSuperseded, supersededPath } from "../storage/small-files/recovery-files.ts";
import {
  directoryInstance,
  machineLabels,
  machineProofs,
} from "../task-host/lease/machine-labels.ts";
import { mailAccount, sendmailLabels } from "../task-host/mail/mail-account.ts";
import { AnyServer } from "../transport/grpc/any-server.ts";
import { GrpcBlobLink } from "../transport/grpc/grpc-blob-link.ts";
import { GrpcServer } from "../transport/grpc/grpc-server.ts";
import { channelOf } from "../transport/grpc/node-channels.ts";
import { TunnelDialler } from "../transport/grpc/tunnel-dialler.ts";
import { bunClock, bunRandom, bunTimers } from "./bun-platform.ts";
import { executorSettings, machineLoad } from "./executor-config.ts";
import { isTemporaryWorker, KnownServers, personalOwner } from "./known-servers.ts";
import { WEB_OFFSET } from "./listeners.ts";
import { localUsageReader } from "./local-usage.ts";
import { memoryBytes, memoryLabels } from "./machine-memory.ts";
import { listeningEndpoint } from "./node-addresses.ts";
import { createNodeData, type NodeData } from "./node-data.ts";
import { createDiagnosis } from "./node-diagnosis.ts";
import { listenError } from "./node-failure.ts";
import { holdCertificates } from "./node-links.ts";
import type { NodeParts, RunningNode } from "./server.ts";

/** Wires a worker node together: a task host and a link to any reachable server. */

export type WorkerParts = Omit<NodeParts, "logStore" | "snapshots" | "worker"> & {
  readonly worker: TaskHost & TaskAccess;
  /** Defaults to the machine that this process runs on. */
  readonly machine?: Machine;
};

type Machine = Pick<RegisterNode, "cpuMillis" | "memoryBytes" | "labels">;

export type TemporaryWorker = {
  readonly departure: Departure;
  readonly executor: Pick<RemoteExecutor, "isLed" | "isBusy" | "reportSoon">;
};

type RunningWorker = RunningNode & { readonly temporary: TemporaryWorker | undefined };

/** Longer than the leader's long-poll timeout. */
const CALL_MILLIS = 5_000;
const DRAIN_CALLS_MILLIS = 1_000;

export async function startWorker(parts: WorkerParts): Promise<RunningWorker> {
  const { directory, disk } = parts;
  const platform = { clock: bunClock(), timers: bunTimers(), random: bunRandom() };
  const tls = holdCertificates(parts, platform.clock);
  const servers = new KnownServers(directory);
  const anyServer = anyServerOf({ ...parts, tls }, servers);
  const failed = Promise.withResolvers<Awaited<RunningNode["failed"]>>();
  const call: CallServer = (path, request) => anyServer.call(path, request);
  const link = new GrpcBlobLink({ credentials: channelOf(tls) });
  const machine = parts.machine ?? describeMachine(directory);
  const store = createNodeData({
    ...parts,
    ...platform,
    instance: instanceOf(machine),
    tasks: parts.worker,
    link: preferRelay(link, platform.clock),
    call,
    servers: () => servers.list,
    neededUploads: () => new Set(),
  });
  const server = new GrpcServer({ tls, timers: platform.timers });
  const tunnels = new TunnelDialler({
    ...platform,
    tls,
    serve: (one) => server.serveDialled(one),
    isCutOff: () => anyServer.isCutOff,
  });
  const departure = createDeparture(parts, platform);
  const executor = new RemoteExecutor({
    departure,
    idlePollMillis: idlePollMillis(parts),
    ...executing(parts, call, machine),
    controlLink: registering(call, tunnels),
    taskHost: store.withJobData(parts.worker),
    ...platform,
    onServers: (list) => {
      servers.learn(list);
      tunnels.setServers(servers.list);
    },
    onRejected: (rejection) => failed.resolve(onRejected(directory, rejection)),
  });
  const stopping = new AbortController();
  const api = workerApi(parts, {
    platform,
    servers,
    executor,
    stopping: stopping.signal,
    certificates: tls,
    store,
    callServer: call,
  });
  tls.listen(() => {
    for (const client of [anyServer, link.channels]) client.renew(channelOf(tls));
    server.renew();
    tunnels.renew();
  });
  await serve(server, api, { ...parts, platform });
  tunnels.setServers(servers.list);
  const health = openHealth(parts, () => executor.isLed);
  // The disk status is sent with the next heartbeat.
  disk.start(() => {});
  executor.start();
  store.keeper.start();
  return {
    failed: failed.promise,
    temporary: departure && { departure, executor },
    async stop() {
      executor.stop();
      store.stop();
      health?.stop();
      disk.stop();
      stopping.abort();
      tunnels.stop();
      await Promise.all([announceStop(executor, platform), server.stop(DRAIN_CALLS_MILLIS)]);
      anyServer.close();
      link.channels.close();
    },
  };
}

const anyServerOf = (parts: WorkerParts, servers: KnownServers): AnyServer =>
  new AnyServer({
    credentials: channelOf(parts.tls),
    servers: () => servers.list,
    callMillis: idlePollMillis(parts) + CALL_MILLIS,
  });

/** While another instance may be running, the servers must reach that one. Orders reopen the tunnels. */
function registering(call: CallServer, tunnels: TunnelDialler): Pick<ControlLink, "register"> {
  const link = createControlLink(call);
  return {
    register: (node, done) =>
      link.register(node, (registered) => {
        if (!registered.ok && registered.error.code === INSTANCE_MUST_WAIT) tunnels.setServers([]);
        done(registered);
      }),
  };
}

/** A copy marks its directory, or it would replace the original during that one's next restart. */
function onRejected(directory: string, { code, message, hint }: NlError) {
  const isCopy = code === INSTANCE_IS_COPY;
  const other = `; to run it here instead, stop it there and delete ${supersededPath(directory)}`;
  const reason = `${message} (${hint}${isCopy ? other : ""})`;
  if (isCopy) markSuperseded(directory, reason);
  return { reason, error: null, isRejected: true };
}

/** A cluster that is down delays the stop only briefly. */
async function announceStop(executor: RemoteExecutor, { timers }: Platform): Promise<void> {
  const announced = new Promise<void>((resolve) => executor.announceStop(resolve));
  await within(timers, DRAIN_CALLS_MILLIS, announced);
}

const createDeparture = ({ directory, config }: WorkerParts, { clock }: Platform) =>
  isTemporaryWorker(directory) ? new Departure(clock, config) : undefined;

/**
 * Servers call through tunnels, so the port only serves other workers, and the node also runs
 * without it. A personal worker opens none.
 */
async function serve(
  server: GrpcServer,
  api: Api,
  parts: WorkerParts & { readonly platform: Platform },
): Promise<void> {
  const { identity, logger, platform } = parts;
  const callLog = new CallLog({ ...platform, logger, replica: null });
  registerApi(server.server, {
    api: callLog.wrap(api),
    clusterId: identity.clusterId,
    clock: platform.clock,
    onBug: (bug) =>
      logger.log("error", "a call failed with an internal error", { bug: String(bug) }),
    onDenied: (denial) => callLog.onAnonymousDenial(denial),
  });
  if (personalOwner(parts.directory) !== null) return;
  const endpoint = listeningEndpoint(parts.rpcAddress, parts.config);
  const listening = await server.listen(endpoint);
  if (listening.ok) return;
  // The machine's address may have changed, and workers that join together may choose one port.
  const { message } = listenError(endpoint, listening.error.kind);
  logger.log("warn", `${message}; using only outbound connections`);
}

/** Serves health checks on the port where a server has its dashboard. */
function openHealth({ config, httpAddress, directory }: WorkerParts, isLed: () => boolean) {
  const { webPort } = config;
  if (webPort === "off" || personalOwner(directory) !== null) return null;
  const port = webPort === "beside" ? splitAddress(httpAddress).port + WEB_OFFSET : webPort;
  const app = workerHealth(isLed);
  return listenOnLoopback(port, async () => app);
}

/** The executor's view of this machine, and its link to the cluster. */
function executing(parts: WorkerParts, call: CallServer, machine: Machine) {
  const { identity, config, disk, logger } = parts;
  return {
    nodeId: identity.nodeId,
    registration: registrationOf(parts, machine),
    link: createHostLink(call),
    logger,
    stats: () => ({
      ...machineLoad(),
      lowDisk: disk.shortage() !== null,
      lowDiskCause: disk.cause(),
    }),
    settings: executorSettings(config),
  };
}

type Serving = Pick<WorkerApiOptions, "platform" | "stopping" | "certificates" | "callServer"> & {
  readonly store: NodeData;
  readonly servers: KnownServers;
  readonly executor: RemoteExecutor;
};

const workerApi = (
  { identity, worker, reload, config, ...parts }: WorkerParts,
  { servers, executor, store, ...serving }: Serving,
): Api =>
  createWorkerApi({
    nodeId: identity.nodeId,
    outputReader: store.outputReader,
    tasks: worker,
    ...serving,
    readLocalUsage: localUsageReader(worker, { ...store, directory: parts.directory }),
    reloadSettings: reload,
    diagnosis: createDiagnosis(parts),
    serverAddresses: () => servers.list.map(({ address }) => address),
    givenSettings: () => config.given,
    mailAccount: (mail) => mailAccount(config.permissions, mail),
    data: store.data,
    runningAttempt: (jobId) => executor.runningAttempt(jobId),
    knowsAttempts: () => executor.knowsAttempts,
    isServer: (nodeId) => servers.list.some((server) => server.nodeId === nodeId),
  });

function describeMachine(directory: string): Machine {
  const instance = directoryInstance(directory);
  return {
    cpuMillis: availableParallelism() * 1000,
    memoryBytes: memoryBytes(),
    labels: {
      ...machineLabels(directory),
      ...(instance && { [INSTANCE_LABEL]: instance }),
      ...memoryLabels(),
      ...(personalOwner(directory) && proofLabels(machineProofs())),
    },
  };
}

const registrationOf = (
  { identity, config, rpcAddress, version }: WorkerParts,
  machine: Machine,
) => ({
  peerId: NOBODY,
  storeId: identity.storeId,
  roles: ["worker"] as const,
  // A worker node has no dashboard.
  rpcAddress,
  httpAddress: "",
  cpuMillis: machine.cpuMillis,
  memoryBytes: machine.memoryBytes,
  get slots() {
    return config.slots;
  },
  get labels() {
    return { ...nodeLabels(config), ...sendmailLabels(config.permissions), ...machine.labels };
  },
  featureLevel: FEATURE_LEVEL,
  version,
});

function idlePollMillis({ directory, config }: Pick<NodeParts, "directory" | "config">): number {
  const settings = executorSettings(config);
  return personalOwner(directory) === null
    ? settings.heartbeatMillis
    : Math.max(settings.heartbeatMillis, personalPollMillis(settings));
}
