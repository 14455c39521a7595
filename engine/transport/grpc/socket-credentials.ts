import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import {
  CallCredentials,
  ChannelCredentials,
  type ChannelOptions,
  type experimental,
} from "@grpc/grpc-js";

type Connector = experimental.SecureConnector;
type CreateConnector = (target: experimental.GrpcUri, options: ChannelOptions) => Connector;

/**
 * The same credentials, which also report when TCP has connected and the TLS handshake begins.
 * `onAccepted` may return a function, which gets the secure socket after the handshake.
 */
export const observingSockets = (
  credentials: ChannelCredentials,
  onAccepted: (plain: Socket) => ((secure: Socket) => void) | undefined,
): ChannelCredentials =>
  new ConnectorCredentials((target, options) => {
    const connector = credentials._createSecureConnector(target, options);
    return connectingWith(async (socket) => {
      const onSecure = onAccepted(socket);
      const result = await connector.connect(socket);
      onSecure?.(result.socket);
      return result;
    });
  });

/** Credentials that replace the channel's own connection with `socket`, which is already secure. */
export const overSocket = (socket: TLSSocket): ChannelCredentials =>
  new ConnectorCredentials(() =>
    connectingWith((unused) => {
      unused.destroy();
      // The runtime's HTTP/2 client closes a TLS socket that has negotiated anything else.
      Object.defineProperty(socket, "alpnProtocol", { value: "h2" });
      return Promise.resolve({ socket, secure: true });
    }),
  );

const connectingWith = (connect: Connector["connect"]): Connector => ({
  connect,
  waitForReady: () => Promise.resolve(),
  getCallCredentials: () => CallCredentials.createEmpty(),
  destroy: () => {},
});

/** Credentials are the only extension point of grpc-js that sees a channel's socket. */
class ConnectorCredentials extends ChannelCredentials {
  override readonly _createSecureConnector: CreateConnector;

  constructor(createConnector: CreateConnector) {
    super();
    this._createSecureConnector = createConnector;
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }
}
