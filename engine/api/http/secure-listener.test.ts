import { afterEach, describe, expect, jest, test } from "bun:test";
import { rmSync } from "node:fs";
import { mkdtemp, writeFile } from "node:fs/promises";
import { request as httpsRequest } from "node:https";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { JoinResponse } from "../../../proto/gen/nl/v1/cluster.ts";
import { LoopbackLab, value } from "../../../tests/contracts/loopback-lab.ts";
import { err, ok } from "../../lib/result.ts";
import { nlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import { bunClock } from "../../node/bun-platform.ts";
import { createKeyRequest } from "../../security/certificates/certificates.ts";
import { OwnCertificate } from "../../security/certificates/own-certificate.ts";
import { listenSecurely } from "./secure-listener.ts";
import { streamOf } from "./stream-of.ts";
import type { Arrival } from "./web-app.ts";

/** Joining is tested in tests/cluster; this file tests what unauthenticated clients can do. */

const lab = new LoopbackLab();
const tls = await lab.node("blue", "n1" as NodeId);
const ANY = { host: "127.0.0.1", port: 0 };

let cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups) cleanup();
  cleanups = [];
});

const { requestPem: validRequestPem } = await createKeyRequest();

describe("the join listener", () => {
  test("serves the CA certificate without authentication, and explains other paths", async () => {
    const port = await start();

    expect(await callApi(port, "/v1/ca")).toEqual({ status: 200, text: tls.caPem });
    expect(await callApi(port, "/")).toMatchObject({ status: 404 });
  });

  test("sends every cookie of the web app's response", async () => {
    const cookies = ["session=a; Expires=Fri, 01 Jan 2027 00:00:00 GMT", "login=; Max-Age=0"];
    const headers = cookies.map((cookie): [string, string] => ["set-cookie", cookie]);
    const port = await start({ loadApp: async () => async () => new Response("", { headers }) });

    const response = await fetch(`https://127.0.0.1:${port}/`, {
      tls: { rejectUnauthorized: false },
    });

    expect(response.headers.getSetCookie()).toEqual(cookies);
  });

  test("rejects invalid and oversized join requests", async () => {
    const port = await start();

    for (const body of ["no json", "{}", "x".repeat(100_000)]) {
      const { status, text } = await callApi(port, "/v1/join", body);
      expect([status, JSON.parse(text).code]).toEqual([400, "invalid_argument"]);
    }
  });

  test("gives the CA's key to a server, and never to a worker", async () => {
    const { requestPem } = await createKeyRequest();

    for (const role of ["server", "worker"]) {
      const port = await start(lettingIn(role));
      const { status, text } = await callApi(port, "/v1/join", joinBody("token", requestPem));
      expect([status, "caKeyPem" in JSON.parse(text)]).toEqual([200, role === "server"]);
    }
  });

  test("accepts 400 pending handshakes from one address, and recovers when they end", async () => {
    const port = await start({ handshakeMillis: 300_000 });
    const rejected = Promise.withResolvers<void>();
    let rejectedCount = 0;
    const onClosed = () => {
      rejectedCount += 1;
      if (rejectedCount === 30) rejected.resolve();
    };
    const sockets = await Promise.all(
      Array.from({ length: 430 }, () => silentSocket(port, onClosed)),
    );

    await rejected.promise;
    const other = await callApi(port, "/v1/ca", undefined, "127.0.0.2");
    const rejectedMeanwhile = rejectedCount;
    for (const socket of sockets) socket.destroy();

    expect([rejectedMeanwhile, other.status]).toEqual([30, 200]);
    await untilServed(port);
  });

  test("times out an unfinished handshake", async () => {
    const port = await start({ handshakeMillis: 50 });

    await new Promise<void>((closed) => void silentSocket(port, closed));
  });

  test("does not let unauthenticated clients flood the log", async () => {
    const writtenBytes: unknown[] = [];
    const port = await start({
      ...KNOWS_NO_TOKEN,
      logger: { log: (...line) => writtenBytes.push(line) },
    });

    const answer = await callApi(port, "/v1/join", joinBody("x".repeat(9_000)));

    expect(answer).toMatchObject({ status: 403 });
    expect(writtenBytes).toHaveLength(1);
    expect(JSON.stringify(writtenBytes).length).toBeLessThan(200);
  });

  test("does not let a flood of requests block other machines", async () => {
    const port = await start({
      ...KNOWS_NO_TOKEN,
      clock: { ...bunClock(), monotonicMillis: () => 0 },
    });
    const statuses: number[] = [];
    for (let i = 0; i < 21; i++) {
      statuses.push((await callApi(port, "/v1/join", joinBody("guess"))).status);
    }

    const other = await callApi(port, "/v1/join", joinBody("token"), "127.0.0.2");

    expect(statuses).toEqual([...new Array(20).fill(403), 429]);
    expect(other.status).toBe(403);
  });

  test("serves other machines when one has reached its connection limit", async () => {
    const port = await start({ handshakeMillis: 300_000, connectionMillis: 300_000 });
    const holdOne = async (): Promise<void> => {
      const socket = connectTls({ port, host: "127.0.0.1", rejectUnauthorized: false });
      void lastedMillis(socket);
      await new Promise((done) => socket.once("secureConnect", done));
    };

    for (let i = 0; i < 16; i++) await Promise.all(Array.from({ length: 25 }, holdOne));
    const rejected = await callApi(port, "/v1/ca").catch(() => "refused");
    const other = await callApi(port, "/v1/ca", undefined, "127.0.0.2");

    expect(rejected).toBe("refused");
    expect(other.status).toBe(200);
  });

  test("times out a connection that sends its request slowly", async () => {
    const port = await start({ connectionMillis: 300 });
    const socket = connectTls({ port, host: "127.0.0.1", rejectUnauthorized: false });
    const lasted = lastedMillis(socket);
    socket.write("POST /v1/join HTTP/1.1\r\nhost: n1\r\ncontent-length: 10000\r\n\r\n");

    const drip = setInterval(() => socket.write("x"), 50);
    cleanups.push(() => clearInterval(drip));

    expect(await lasted).toBeGreaterThan(250);
  });

  test("keeps an authenticated connection open for as long as its response lasts", async () => {
    const expired = Promise.withResolvers<void>();
    const arrived = [Promise.withResolvers<void>(), Promise.withResolvers<void>()] as const;
    const late = async function* () {
      yield new TextEncoder().encode("first ");
      await expired.promise;
      yield new TextEncoder().encode("and last");
    };
    const answer = (isKnown: boolean) => async () => async (_: Request, arrival: Arrival) => {
      if (isKnown) arrival.identified();
      arrived[isKnown ? 0 : 1].resolve();
      return new Response(streamOf(late()));
    };

    const known = await start({ connectionMillis: 1_000, loadApp: answer(true) });
    const stranger = await start({ connectionMillis: 1_000, loadApp: answer(false) });
    jest.useFakeTimers();
    cleanups.push(() => void jest.useRealTimers());

    const answers = Promise.all([
      callApi(known, "/v1/watch"),
      callApi(stranger, "/v1/watch").catch(() => "cut"),
    ]);
    await Promise.all(arrived.map(({ promise }) => promise));
    jest.advanceTimersByTime(1_500);
    jest.useRealTimers();
    expired.resolve();

    expect(await answers).toEqual([{ status: 200, text: "first and last" }, "cut"]);
  });

  test("presents the configured certificate for names other than the cluster's", async () => {
    const directory = await mkdtemp(join(tmpdir(), "nl-https-"));
    cleanups.push(() => rmSync(directory, { recursive: true }));
    const paths = {
      certificate: join(directory, "fullchain.pem"),
      key: join(directory, "key.pem"),
    };
    const renew = async (cluster: string) => {
      const { certificatePem, keyPem } = await lab.node(cluster, "n1" as NodeId);
      await writeFile(paths.certificate, `\uFEFF${certificatePem.replaceAll("\n", "\r\n")}`);
      await writeFile(paths.key, keyPem);
    };
    await renew("green");
    const writtenBytes: unknown[] = [];
    const logger = { log: (...line: unknown[]) => writtenBytes.push(line) };
    const ownCertificate = new OwnCertificate({
      paths: () => paths,
      clock: bunClock(),
      logger,
      freshMillis: 0,
    });
    const port = await start({ ownCertificate });
    const seen = () =>
      Promise.all(
        ["nl.example", "nl-cluster", "node-n1"].map((name) => presentedOwner(port, name)),
      );

    expect(await seen()).toEqual(["green", "blue", "blue"]);

    await renew("red");
    expect(await seen()).toEqual(["red", "blue", "blue"]);

    await writeFile(paths.key, "half a ke");
    expect(await seen()).toEqual(["red", "blue", "blue"]);
    expect(JSON.stringify(writtenBytes.at(-1))).toContain("cannot renew");
  });

  test("reports a port that is in use, and stops serving when stopped", async () => {
    const port = await start();
    const second = await listenSecurely({ ...ANY, port }, options());
    expect(second).toMatchObject({ ok: false, error: { code: "refused" } });

    for (const cleanup of cleanups.splice(0)) cleanup();

    expect(await callApi(port, "/v1/ca").catch(({ code }) => code)).toBe("ECONNREFUSED");
  });
});

type Options = Parameters<typeof listenSecurely>[1];

const options = (special: Partial<Options> = {}): Options => ({
  nodeId: "n1" as NodeId,
  tls,
  clock: bunClock(),
  api: { call: () => Promise.reject(new Error("nobody joins here")) },
  authorities: () => Promise.resolve(err({ kind: "unreadable", path: "", cause: null })),
  ownCertificate: null,
  issuers: () => [],
  logger: { log: () => {} },
  loadApp: async () => async () => new Response("no page", { status: 404 }),
  ...special,
});

const KNOWS_NO_TOKEN: Partial<Options> = {
  api: { call: () => Promise.resolve(err(nlError("forbidden", "no such token"))) },
  authorities: async () => ok([await lab.authority("blue")]),
};

/** A cluster that accepts every join request, with this role. */
function lettingIn(role: string): Partial<Options> {
  const joined = {
    nodeId: "n4",
    peerId: 4,
    role,
    clusterId: "blue",
    clusterName: "blue",
    servers: [],
  };
  return {
    api: { call: async () => ok(Buffer.from(JoinResponse.encode(joined).finish())) },
    authorities: async () => ok([await lab.authority("blue")]),
  };
}

const joinBody = (tokenId: string, requestPem = validRequestPem): string =>
  JSON.stringify({
    tokenId,
    secret: "",
    requestPem,
    name: "",
    storeId: "",
    version: "",
    rpcAddress: "",
    httpAddress: "",
    learner: false,
    featureLevel: 1,
  });

async function start(special?: Partial<Options>): Promise<number> {
  const listener = value(await listenSecurely(ANY, options(special)));
  cleanups.push(() => listener.stop());
  return listener.port;
}

function callApi(
  port: number,
  path: string,
  body?: string,
  localAddress = "127.0.0.1",
): Promise<{ readonly status: number; readonly text: string }> {
  const method = body === undefined ? "GET" : "POST";
  return new Promise((resolve, reject) => {
    const target = { host: "127.0.0.1", port, path, method, localAddress, agent: false };
    const request = httpsRequest({ ...target, rejectUnauthorized: false }, (response) => {
      let text = "";
      response.on("data", (bytes) => {
        text += bytes;
      });
      response.on("end", () => resolve({ status: response.statusCode ?? 0, text }));
      response.on("close", () => reject(new Error("cut off")));
    });
    request.on("error", reject);
    request.end(body);
  });
}

/** The cluster whose CA issued the certificate that the port presents for this name. */
function presentedOwner(port: number, servername: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const target = { port, host: "127.0.0.1", servername, rejectUnauthorized: false };
    const socket = connectTls(target, () => {
      resolve(String(socket.getPeerCertificate().issuer.O));
      socket.destroy();
    });
    socket.on("error", reject);
  });
}

/** Connects and sends nothing. */
function silentSocket(port: number, onClosed: () => void): Promise<Socket> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1");
    void lastedMillis(socket).then(onClosed);
    socket.on("connect", () => resolve(socket));
  });
}

/** The listener notices closed connections asynchronously. */
async function untilServed(port: number): Promise<void> {
  while ((await callApi(port, "/v1/ca").catch(() => null))?.status !== 200) await Bun.sleep(5);
}

function lastedMillis(socket: Socket): Promise<number> {
  const from = performance.now();
  socket.on("error", () => {});
  socket.resume();
  cleanups.push(() => socket.destroy());
  return new Promise((done) => socket.on("close", () => done(performance.now() - from)));
}
