import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import type { Target } from "./raw-client.ts";

/** The gRPC message prefix: a compression flag and the length. */
const PREFIX_BYTES = 5;
/** A flow-control window that no response of a run can fill. */
const WINDOW_BYTES = 16 * 1024 * 1024;

export type Http2Call = {
  readonly send: (message: Buffer) => void;
  /** No more messages. */
  readonly end: () => void;
};

type Listener = {
  readonly onMessage: (message: Buffer) => void;
  /** `failure` is null on success. */
  readonly onEnd: (failure: string | null) => void;
};

/**
 * gRPC over one HTTP/2 connection, without deadlines, retries or metadata. Under load the full
 * client uses as much CPU as the leader and would be the bottleneck.
 */
export class Http2Client {
  readonly #session: ClientHttp2Session;
  readonly #serverName: string;

  static open(target: Target): Promise<Http2Client> {
    const session = connect(`https://${target.address}`, {
      servername: target.serverName,
      ca: target.caPem,
      cert: target.certificatePem,
      key: target.keyPem,
      settings: { initialWindowSize: WINDOW_BYTES },
    });
    return new Promise((resolve, reject) => {
      // After connecting, an error is reported by the failing calls.
      session.on("error", reject);
      session.once("connect", () => resolve(new Http2Client(session, target.serverName)));
    });
  }

  private constructor(session: ClientHttp2Session, serverName: string) {
    this.#session = session;
    this.#serverName = serverName;
  }

  begin(path: string, listener: Listener): Http2Call {
    const stream = this.#session.request({
      ":method": "POST",
      ":path": path,
      ":authority": this.#serverName,
      "content-type": "application/grpc",
      te: "trailers",
    });
    let failure: string | null = "the connection was lost";
    stream.on("response", (headers) => {
      // On success the status is in the trailers; an error has it in the headers.
      const status = headers["grpc-status"];
      failure = status === undefined ? null : `${status}: ${headers["grpc-message"]}`;
    });
    stream.on("data", messagesInto(listener.onMessage));
    stream.on("error", (error: Error) => {
      failure = error.message;
    });
    stream.on("close", () => listener.onEnd(failure));
    return gathered(stream);
  }
}

/** Coalesces the messages of one event-loop turn into one frame. */
function gathered(stream: ClientHttp2Stream): Http2Call {
  let parts: Buffer[] = [];
  const take = (): Buffer => {
    const all = Buffer.concat(parts);
    parts = [];
    return all;
  };
  return {
    send(message) {
      const prefix = Buffer.alloc(PREFIX_BYTES);
      prefix.writeUInt32BE(message.length, 1);
      if (parts.length === 0) queueMicrotask(() => parts.length > 0 && stream.write(take()));
      parts.push(prefix, message);
    },
    end: () => stream.end(take()),
  };
}

/** Splits the received bytes into messages. */
function messagesInto(onMessage: (message: Buffer) => void): (bytes: Buffer) => void {
  let rest: Buffer = Buffer.alloc(0);
  return (bytes) => {
    const all = rest.length === 0 ? bytes : Buffer.concat([rest, bytes]);
    let at = 0;
    while (all.length - at >= PREFIX_BYTES) {
      const end = at + PREFIX_BYTES + all.readUInt32BE(at + 1);
      if (end > all.length) break;
      onMessage(all.subarray(at + PREFIX_BYTES, end));
      at = end;
    }
    rest = all.subarray(at);
  };
}
