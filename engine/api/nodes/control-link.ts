import type { AttemptReport as AttemptReportMessage } from "../../../proto/gen/nl/v1/command.ts";
import { type HoldTasksResponse, HostsService } from "../../../proto/gen/nl/v1/hosts.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { Index, NodeId, Term } from "../../model/ids.ts";
import type { Rpc } from "../../model/wire/rpc.ts";
import type { Clock } from "../../platform/clock.ts";
import type { Done } from "../../platform/completion.ts";
import type { ControlLink } from "../../platform/control-link.ts";
import type { HostLink, HostOrders } from "../../platform/host-link.ts";
import type { TaskStatus } from "../../platform/task-host.ts";
import { reportToWire } from "../../state/jobs/attempts/report-attempts.ts";
import { registerToWire } from "../../state/nodes/register-node.ts";
import { decodeRequest, decodeSecrets } from "../../task-host/wire.ts";
import type { Api } from "../pipeline/api.ts";
import { nodeCaller } from "../pipeline/caller.ts";

/** Makes a unary call by full name: on a server through its own API, otherwise to any server. */
export type CallServer = (path: string, request: Buffer) => Promise<Result<Uint8Array, NlError>>;

/** A report is repeated anyway; waiting longer for one answer gains nothing. */
const CALL_MILLIS = 8_000;

/** Through this node's own API: the leader is here or one hop away. */
export const callOwnApi =
  ({ api, nodeId, clock }: { readonly api: Api; readonly nodeId: NodeId; readonly clock: Clock }) =>
  (path: string, request: Buffer): Promise<Result<Uint8Array, NlError>> =>
    api.call(path, nodeCaller(nodeId, clock.monotonicMillis() + CALL_MILLIS, null), request);

/** How the executor of a node reaches the leader. */
export function createControlLink(call: CallServer): ControlLink {
  const send = withCallbacks(call);
  const indexOf = ({ index }: { readonly index: number }): Index => index as Index;
  return {
    heartbeat: (beat, done) => {
      const { index: stateIndex, hash: stateHash } = beat.stateMark;
      const attemptIds = [...beat.attemptIds];
      const request = { leaseBoundIndex: 0, ...beat, attemptIds, stateIndex, stateHash };
      send(WorkerService.heartbeat, request, done, ({ term, commitIndex, ...rest }) => ({
        term: term as Term,
        commitIndex: commitIndex as Index,
        ...rest,
      }));
    },
    report: (reports, done) =>
      send(WorkerService.report, { reports: reports.map(reportToWire) }, done, indexOf),
    register: (node, done) => send(WorkerService.register, registerToWire(node), done, indexOf),
  };
}

/** How a node without a replica reaches the leader. */
export function createHostLink(call: CallServer): HostLink {
  const send = withCallbacks(call);
  return {
    holdTasks: ({ nodeId, instance, tasks, agent }, done) => {
      const reports = tasks.map((task) => taskToWire(nodeId, task));
      const request = {
        nodeId,
        instance,
        tasks: reports,
        agent:
          agent === null ? undefined : { leaseBoundIndex: 0, ...agent, queued: [...agent.queued] },
      };
      send(HostsService.holdTasks, request, done, ordersFromWire);
    },
  };
}

function ordersFromWire(wire: HoldTasksResponse): HostOrders {
  const starts = wire.starts.flatMap((start) => {
    const request = decodeRequest(start);
    return request === null ? [] : [{ request, secrets: decodeSecrets(start) }];
  });
  // The cast only brands ids and narrows words that the leader wrote from these types.
  return { ...(wire as HoldTasksResponse & Omit<HostOrders, "starts">), starts };
}

/** Encodes a task with the states of a report, which has none for starting or stopping. */
function taskToWire(nodeId: NodeId, { phase, fence, ...task }: TaskStatus): AttemptReportMessage {
  const phases = { preparing: "starting", stopping: "running" } as const;
  const reported = phase === "preparing" || phase === "stopping" ? phases[phase] : phase;
  return reportToWire({ ...task, fence: fence as Index, nodeId, phase: reported });
}

/** Turns `call` into typed calls with a callback. `read` converts the response. */
export const withCallbacks =
  (call: CallServer) =>
  <Req, Res, T>(
    rpc: Rpc<Req, Res>,
    request: Req,
    done: Done<T, NlError>,
    read: (response: Res) => T,
  ): void => {
    call(rpc.path, rpc.requestSerialize(request)).then(
      (result) =>
        done(result.ok ? ok(read(rpc.responseDeserialize(Buffer.from(result.value)))) : result),
      (bug: unknown) => done(failWith("internal", `the call failed: ${String(bug)}`)),
    );
  };
