import { subscribe } from "node:diagnostics_channel";
import type { ClientHttp2Session, ClientHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { type ChannelCredentials, Client, type ClientOptions } from "@grpc/grpc-js";
import { type PingTimes, SilenceWatch } from "./silence-watch.ts";
import { observingSockets } from "./socket-credentials.ts";
import { widenFastSessions } from "./widen-fast-sessions.ts";

/** What a client's current connection shows about the link to its peer. */
export type LinkState = {
  /** Includes the handshake. 0 without a connection. */
  readonly receivedBytes: () => number;
  /** Whether data is arriving, but so slowly that replies queue behind it. */
  readonly isBacklogged: () => boolean;
};

type Options = ClientOptions & { readonly ping: PingTimes };

/** Names the watch of a connection on its socket, which is all that a session reveals. */
const WATCH = Symbol("silence watch");
type WatchedSocket = Socket & { [WATCH]?: SilenceWatch };

const links = new WeakMap<Client, LinkState>();
const watches = new WeakMap<object, SilenceWatch | undefined>();

// grpc-js does not expose its HTTP/2 sessions, but the runtime announces every stream.
subscribe("http2.client.stream.created", (message) => {
  const { stream } = message as { readonly stream: ClientHttp2Stream };
  const session = stream.session as ClientHttp2Session | undefined;
  if (session === undefined) return;
  if (!watches.has(session))
    watches.set(session, (session.socket as WatchedSocket | undefined)?.[WATCH]);
  const onClose = watches.get(session)?.onCall(session);
  if (onClose !== undefined) stream.once("close", onClose);
});

/** A gRPC client whose connections end when the peer falls silent during a call (ADR-0070). */
export function watchedClient(
  target: string,
  credentials: ChannelCredentials,
  { ping, ...options }: Options,
): Client {
  widenFastSessions();
  let link = NO_LINK;
  const observed = observingSockets(credentials, (plain) => {
    const acceptedAt = performance.now();
    let secure: WatchedSocket | null = null;
    // Only one of the two counts, depending on which end opened the connection.
    const receivedBytes = (): number =>
      (secure ?? plain).destroyed ? 0 : plain.bytesRead + (secure?.bytesRead ?? 0);
    const watch = new SilenceWatch(ping, { receivedBytes, close: () => secure?.destroy() });
    link = { receivedBytes, isBacklogged: () => receivedBytes() > 0 && watch.isBacklogged };
    return (socket) => {
      secure = Object.assign(socket, { [WATCH]: watch });
      watch.noteDelay(performance.now() - acceptedAt);
    };
  });
  const client = new Client(target, observed, options);
  links.set(client, {
    receivedBytes: () => link.receivedBytes(),
    isBacklogged: () => link.isBacklogged(),
  });
  return client;
}

export const linkOf = (client: Client): LinkState => links.get(client) ?? NO_LINK;

const NO_LINK: LinkState = { receivedBytes: () => 0, isBacklogged: () => false };
