import { afterEach, describe, expect, spyOn, test } from "bun:test";
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import { connect as connectTls, TLSSocket } from "node:tls";
import { credentials, status } from "@grpc/grpc-js";
import { NodesClient, type NodesServer, NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { LoopbackLab, realTimers, value } from "../../../tests/contracts/loopback-lab.ts";
import type { NodeId } from "../../model/ids.ts";
import { HandshakeLimits } from "../../security/handshake-limits.ts";
import { RAFT_PROTOCOL } from "../frame-socket.ts";
import { GrpcServer } from "./grpc-server.ts";

const lab = new LoopbackLab();
const tls = await lab.node("blue", "n1" as NodeId);

let cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups) await cleanup();
  cleanups = [];
});

describe("a node's gRPC server", () => {
  test("names the port when it is already in use", async () => {
    const { port } = await start();
    const second = new GrpcServer({ tls, timers: realTimers });

    const result = await second.listen({ host: "127.0.0.1", port });

    expect(result).toEqual({ ok: false, error: { kind: "port-in-use", host: "127.0.0.1", port } });
    await second.stop(0);
  });

  test("reports which address it cannot listen on, and why", async () => {
    const server = new GrpcServer({ tls, timers: realTimers });

    const result = await server.listen({ host: "192.0.2.1", port: 7 });

    expect(result).toMatchObject({
      ok: false,
      error: { kind: "not-listening", address: "192.0.2.1:7" },
    });
    await server.stop(0);
  });

  test("immediately rejects a request larger than every method's limit", async () => {
    const { client, drained } = await start();

    expect(await drain(client, "n1")).toBe(status.OK);
    expect(await drain(client, "n".repeat(5 * 1024 * 1024))).toBe(status.RESOURCE_EXHAUSTED);
    expect(drained).toEqual(["n1"]);
  });

  test("allows 400 pending handshakes per address and still serves connected clients", async () => {
    const { client, port } = await start({ handshakeMillis: 60_000 });
    expect(await drain(client, "n1")).toBe(status.OK);

    const sockets = await Promise.all(Array.from({ length: 430 }, () => silentSocket(port)));
    const rejected = Promise.withResolvers<void>();
    let closedCount = 0;
    for (const { closed } of sockets) {
      closed.then(() => {
        closedCount += 1;
        if (closedCount === 30) rejected.resolve();
      });
    }
    await rejected.promise;

    expect(await drain(client, "n2")).toBe(status.OK);
    expect(closedCount).toBe(30);

    for (const { socket } of sockets) socket.destroy();
    const next = connectTo(port);
    await new Promise((done) => next.waitForReady(Number.POSITIVE_INFINITY, done));
    expect(await drain(next, "n3")).toBe(status.OK);
  });

  test("aborts a handshake that does not finish in time", async () => {
    const { port } = await start({ handshakeMillis: 50 });

    const { closed } = await silentSocket(port);

    // No real client may use this server: on a busy machine a real handshake takes longer.
    expect(await closed).toBeUndefined();
  });

  test("sends the answers of one turn together", async () => {
    const { client, port, answerTogether } = await start();
    expect(await drain(client, "n1")).toBe(status.OK);
    answerTogether(50);
    const write = spyOn(TLSSocket.prototype, "write");
    cleanups.push(() => write.mockRestore());

    const answers = await Promise.all(Array.from({ length: 50 }, () => drain(client, "n2")));

    expect(answers.filter((answer) => answer === status.OK)).toHaveLength(50);
    const ours = write.mock.contexts.filter(
      (socket) => socket instanceof TLSSocket && socket.localPort === port,
    );
    expect(ours.length).toBeGreaterThan(0);
    expect(ours.length).toBeLessThan(25);
  });

  test("widens the window for requests only on a connection that is fast", async () => {
    const { port } = await start();
    const identity = { ca: tls.caPem, key: tls.keyPem, cert: tls.certificatePem };
    const session = connectHttp2(`https://127.0.0.1:${port}`, {
      ...identity,
      checkServerIdentity: () => undefined,
    });
    let now = 0;
    const clock = spyOn(performance, "now").mockImplementation(() => now);
    cleanups.push(
      () => clock.mockRestore(),
      () => session.destroy(),
    );
    const request = { nodeId: "n".repeat(64 * 1024), deadlineMillis: 0, message: "" };
    const message = NodesService.drainNode.requestSerialize(request);
    const frame = Buffer.concat([Buffer.alloc(5), message]);
    frame.writeUInt32BE(message.length, 1);
    const headers = { ":method": "POST", "content-type": "application/grpc" };
    const windowAfterCalls = async (millisEach: number) => {
      for (let call = 0; call < 8; call++, now += millisEach) {
        const stream = session.request({ ...headers, ":path": NodesService.drainNode.path });
        await once(stream.end(frame).resume(), "close");
      }
      return session.remoteSettings.initialWindowSize;
    };

    expect(await windowAfterCalls(600)).toBe(65_535);
    expect(await windowAfterCalls(50)).toBeWithin(2 ** 17, 2 ** 21);
  });

  test("changes its CA even while a connection is closing", async () => {
    const due: (() => void)[] = [];
    const after = (_millis: number, callback: () => void) => {
      due.push(callback);
      return () => {};
    };
    const server = new GrpcServer({ tls, timers: { ...realTimers, after } });
    cleanups.push(() => server.stop(0));
    const accepted = Promise.withResolvers<TLSSocket>();
    server.serve(RAFT_PROTOCOL, accepted.resolve);
    const port = value(await server.listen({ host: "127.0.0.1", port: 0 }));
    const own = { ca: tls.caPem, cert: tls.certificatePem, key: tls.keyPem };
    const peer = { ...own, servername: "node-n1", ALPNProtocols: [RAFT_PROTOCOL] };
    const calling = connectTls({ host: "127.0.0.1", port, ...peer });
    cleanups.push(() => calling.destroy());
    const socket = await accepted.promise;

    server.renew();
    socket.destroy();

    for (const callback of due) expect(callback).not.toThrow();
  });

  test("closes a connection only if its CA was untrusted throughout the grace period", async () => {
    const due: (() => void)[] = [];
    const after = (_millis: number, callback: () => void) => {
      due.push(callback);
      return () => {};
    };
    const held = { ...tls };
    const server = new GrpcServer({ tls: held, timers: { ...realTimers, after } });
    cleanups.push(() => server.stop(0));
    const accepted = Promise.withResolvers<TLSSocket>();
    server.serve(RAFT_PROTOCOL, accepted.resolve);
    const port = value(await server.listen({ host: "127.0.0.1", port: 0 }));
    const other = await lab.node("green", "n2" as NodeId);
    const trust = (caPem: string): void => {
      held.caPem = caPem;
      server.renew();
    };
    trust(tls.caPem);
    trust(tls.caPem + other.caPem);
    const own = { ca: tls.caPem, cert: other.certificatePem, key: other.keyPem };
    const peer = { ...own, servername: "node-n1", ALPNProtocols: [RAFT_PROTOCOL] };
    const calling = connectTls({ host: "127.0.0.1", port, ...peer }).on("error", () => {});
    cleanups.push(() => calling.destroy());
    const socket = await accepted.promise;

    for (const callback of due.splice(0)) callback();
    expect(socket.destroyed).toBe(false);

    trust(tls.caPem);
    for (const callback of due.splice(0)) callback();
    expect(socket.destroyed).toBe(true);
  });

  test("rejects plain text and a client without a certificate", async () => {
    const { port, drained } = await start();
    const bare = new NodesClient(
      `127.0.0.1:${port}`,
      credentials.createSsl(Buffer.from(tls.caPem)),
      channelOptions,
    );
    const plain = new NodesClient(`127.0.0.1:${port}`, credentials.createInsecure());
    cleanups.push(
      () => bare.close(),
      () => plain.close(),
    );

    expect(await drain(bare, "n1")).toBe(status.UNAVAILABLE);
    expect(await drain(plain, "n1")).toBe(status.UNAVAILABLE);
    expect(drained).toEqual([]);
  });

  test("lets a call in progress finish when it stops, and aborts one that does not", async () => {
    const slow = await start({ delayMillis: 100 });
    const finished = drain(slow.client, "n1");
    await slow.called;
    await slow.server.stop(60_000);
    expect(await finished).toBe(status.OK);

    const stuck = await start({ delayMillis: 60_000 });
    const cut = drain(stuck.client, "n1");
    await stuck.called;
    await stuck.server.stop(50);
    expect(await cut).toBe(status.UNAVAILABLE);
  });
});

describe("handshake limits", () => {
  test("count per address and in total, and forget finished handshakes", () => {
    const limits = new HandshakeLimits();
    const begun = (address: string) => {
      let count = 0;
      while (count < 2000 && limits.begin(address)) count += 1;
      return count;
    };

    expect(begun("a")).toBe(400);
    limits.end("a");
    expect(begun("a")).toBe(1);
    for (const address of "bcdefghij") expect(begun(address)).toBe(400);
    expect(begun("k")).toBe(0);
    limits.end("b");
    expect(begun("k")).toBe(1);
  });
});

const channelOptions = {
  "grpc.ssl_target_name_override": "nl-cluster",
  "grpc.use_local_subchannel_pool": 1,
};

async function start(
  options: { readonly delayMillis?: number; readonly handshakeMillis?: number } = {},
) {
  const { delayMillis = 0, handshakeMillis = 60_000 } = options;
  const server = new GrpcServer({ tls, timers: realTimers, handshakeMillis });
  const drained: string[] = [];
  const called = Promise.withResolvers<void>();
  /** Holds calls so that the given number are answered in one turn. */
  const waiting: (() => void)[] = [];
  let together = 0;
  const handlers: NodesServer = {
    listNodes: () => {},
    undrainNode: () => {},
    getLiveUsage: () => {},
    readLocalUsage: () => {},
    drainNode: (call, done) => {
      drained.push(call.request.nodeId);
      called.resolve();
      const answer = () => done(null, { index: 1 });
      if (together > 0) {
        waiting.push(answer);
        if (waiting.length === together) for (const one of waiting) one();
        return;
      }
      const timer = setTimeout(answer, delayMillis);
      cleanups.push(() => clearTimeout(timer));
    },
  };
  server.server.addService(NodesService, handlers);
  const port = value(await server.listen({ host: "127.0.0.1", port: 0 }));
  cleanups.push(() => server.stop(0));
  const answerTogether = (count: number): void => {
    together = count;
  };
  return { server, port, drained, called: called.promise, client: connectTo(port), answerTogether };
}

function connectTo(port: number): NodesClient {
  const client = new NodesClient(
    `127.0.0.1:${port}`,
    credentials.createSsl(
      Buffer.from(tls.caPem),
      Buffer.from(tls.keyPem),
      Buffer.from(tls.certificatePem),
    ),
    channelOptions,
  );
  cleanups.push(() => client.close());
  return client;
}

const drain = (client: NodesClient, nodeId: string): Promise<status> =>
  new Promise((resolve) => {
    client.drainNode({ nodeId, deadlineMillis: 0, message: "" }, (error) => {
      resolve(error?.code ?? status.OK);
    });
  });

/** Connects and sends nothing. */
function silentSocket(port: number) {
  return new Promise<{ readonly socket: Socket; readonly closed: Promise<void> }>((resolve) => {
    const socket = connect(port, "127.0.0.1");
    const closed = new Promise<void>((done) => socket.on("close", () => done()));
    socket.on("error", () => {});
    socket.resume();
    cleanups.push(() => socket.destroy());
    socket.on("connect", () => resolve({ socket, closed }));
  });
}
