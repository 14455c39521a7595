import { type ChannelCredentials, type Client, connectivityState } from "@grpc/grpc-js";
import { DIRECT_CHANNEL } from "../../lib/network/direct-channel.ts";
import type { LinkedNode } from "../../platform/leader-link.ts";
import { nodeServerName } from "../../security/certificates/server-name.ts";
import type { PingTimes } from "./silence-watch.ts";
import { watchedClient } from "./watched-client.ts";

const RECEIVE_BYTES_MAX = 16 * 1024 * 1024;
const HOST_AND_PORT = /^[\w.:[\]%-]+:\d+$/;
/** Nothing listens on port 0. */
const NO_ADDRESS = "127.0.0.1:0";

type Options = {
  readonly credentials: ChannelCredentials;
  readonly ping: PingTimes;
  readonly settings: Readonly<Record<string, number>>;
  readonly onOpen: () => void;
  /** The connection failed to open, or takes no more calls. Those in progress may still finish. */
  readonly onEnd: () => void;
};

/** A client for one connection to a node. It never reconnects: that is up to its owner. */
export function connectOnce({ nodeId, address }: LinkedNode, options: Options): Client {
  // A worker registers its own address, and gRPC throws for one that it cannot parse.
  const target = HOST_AND_PORT.test(address) ? address : NO_ADDRESS;
  const client = watchedClient(target, options.credentials, {
    ping: options.ping,
    ...DIRECT_CHANNEL,
    ...options.settings,
    // Stream resets count against a connection, so do not share this one.
    "grpc.use_local_subchannel_pool": 1,
    "grpc.max_receive_message_length": RECEIVE_BYTES_MAX,
    "grpc.ssl_target_name_override": nodeServerName(nodeId),
    "grpc.default_authority": nodeServerName(nodeId),
  });
  const channel = client.getChannel();
  const { READY, IDLE, CONNECTING } = connectivityState;
  const end = (): void => {
    client.close();
    options.onEnd();
  };
  const check = (): void => {
    const state = channel.getConnectivityState(true);
    if (state === IDLE || state === CONNECTING) {
      channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, check);
    } else if (state === READY) {
      channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, end);
      options.onOpen();
    } else end();
  };
  // The owner must have the client before any callback.
  queueMicrotask(check);
  return client;
}
