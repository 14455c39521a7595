import type { Client } from "@grpc/grpc-js";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { ForwardRequest, ForwardService } from "../../../proto/gen/nl/v1/forward.ts";
import { bulkEncoder } from "../../lib/bytes/bulk-encoder.ts";
import { err, ok } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import type { Clock } from "../../platform/clock.ts";
import type { Done } from "../../platform/completion.ts";
import type { ForwardedCall, LeaderLink, LinkedNode } from "../../platform/leader-link.ts";
import { formatPrincipal } from "../../security/identity.ts";
import { errorOfCall, slowNode } from "./grpc-failure.ts";
import { type ChannelOptions, NodeChannels } from "./node-channels.ts";
import { SendWindow } from "./send-window.ts";

/** If the leader cannot be reached in this time, the caller looks for another. */
const CONNECT_MILLIS_MAX = 1_000;

const GREETING_MILLIS = 500;

/**
 * Forwards calls to the leader over a dedicated channel. A call that was never sent fails with
 * `no_leader`, since it had no effect. One whose response was lost fails with `indefinite`.
 */
export class GrpcLeaderLink implements LeaderLink {
  readonly channels: NodeChannels;
  readonly #clock: Clock;
  readonly #nodeId: NodeId;
  readonly #windows = new Map<NodeId, SendWindow>();

  constructor(
    options: ChannelOptions & {
      readonly nodeId: NodeId;
      readonly clock: Clock;
    },
  ) {
    this.#nodeId = options.nodeId;
    this.channels = new NodeChannels(options);
    this.#clock = options.clock;
  }

  call(leader: LinkedNode, call: ForwardedCall, done: Done<Uint8Array, NlError>): void {
    const window = this.#windows.getOrInsertComputed(leader.nodeId, () => new SendWindow());
    const sinceMillis = this.#clock.monotonicMillis();
    // A call that timed out after it was sent would have an unknown outcome.
    const waitMillis = call.timeoutMillis / 2;
    window.enter(call.request.length, waitMillis, (leave) => {
      if (leave === null) return done(err(tooManyCalls(leader)));
      const waitedMillis = this.#clock.monotonicMillis() - sinceMillis;
      // Its timer can be late.
      const timeoutMillis = call.timeoutMillis - Math.min(waitedMillis, waitMillis);
      this.#connectAndSend(leader, { ...call, timeoutMillis }, (answer) => {
        leave();
        done(answer);
      });
    });
  }

  #connectAndSend(leader: LinkedNode, call: ForwardedCall, done: Done<Uint8Array, NlError>): void {
    const { timeoutMillis, isForOneNode = false } = call;
    const deadline = this.#clock.now() + timeoutMillis;
    const connectMillis = isForOneNode
      ? timeoutMillis
      : Math.min(timeoutMillis, CONNECT_MILLIS_MAX);
    this.channels.connected(leader, connectMillis, (client) => {
      if (client.ok) return send(client.value, { leader, call, deadline }, done);
      const isSlow = isForOneNode && client.error === "slow";
      queueMicrotask(() => done(err(isSlow ? slowNode(leader.nodeId) : notReached(leader))));
    });
  }

  /** Make a full call, not just a handshake, to warm up the JIT at both ends. */
  greet(node: LinkedNode, done: () => void): void {
    const { path, requestSerialize } = ClusterService.getStatus;
    const call = {
      principal: formatPrincipal({ kind: "node", nodeId: this.#nodeId }),
      credential: null,
      method: path,
      request: requestSerialize({}),
      timeoutMillis: GREETING_MILLIS,
    };
    this.call(node, call, () => done());
  }
}

type Hop = {
  readonly leader: LinkedNode;
  readonly call: ForwardedCall;
  /** Wall clock, as grpc-js takes it. */
  readonly deadline: number;
};

function send(client: Client, hop: Hop, done: Done<Uint8Array, NlError>): void {
  const { path, responseDeserialize } = ForwardService.call;
  const { principal, credential, source, method, request, timeoutMillis } = hop.call;
  client.makeUnaryRequest(
    path,
    bulkEncoder(ForwardRequest),
    responseDeserialize,
    {
      principal,
      source,
      method,
      request,
      deadlineMillis: Math.round(timeoutMillis),
      shown: credential?.text ?? "",
      shownUntil: credential?.until ?? 0,
      shownEndsWith: credential?.endsWith ?? "",
      shownMaxRole: credential?.maxRole ?? "",
    },
    { deadline: hop.deadline },
    (failure, response) => {
      if (response !== undefined) done(ok(response.response));
      else if (failure) done(err(errorOfCall(failure, `${method} at node ${hop.leader.nodeId}`)));
    },
  );
}

const tooManyCalls = ({ nodeId }: LinkedNode): NlError => ({
  ...nlError(
    "overloaded",
    `too many large requests are waiting for node ${nodeId}`,
    "nothing was changed; try again later",
    1_000,
  ),
  isBrief: true,
});

const notReached = (leader: LinkedNode): NlError =>
  nlError(
    "no_leader",
    `the last known leader, node ${leader.nodeId}, is unreachable`,
    "a majority of the servers must be able to reach each other: nl status",
    200,
  );
