import { readdirSync, readlinkSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { networkInterfaces } from "node:os";
import { orNull } from "../../engine/lib/result.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { processIds } from "./process-scan.ts";

/** The distance between candidate port ranges. */
export const PORT_STEP = 100;
/** The start of the kernel's ephemeral port range. */
const PORTS_END = 32_768;

/** Whether this TCP port is free on a local address. */
export async function isFree(port: number, host = "127.0.0.1"): Promise<boolean> {
  return (await listenErrorCode(port, host)) === null;
}

/** Why this process cannot listen there, such as EADDRINUSE. Null if it can. */
export function listenErrorCode(port: number, host: string): Promise<string | null> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once("error", ({ code = "" }: NodeJS.ErrnoException) => resolve(code));
    probe.listen({ port, host, exclusive: true }, () => {
      probe.close(() => resolve(null));
    });
  });
}

/** Whether a host name or IP address belongs to this machine. */
export const isOwnHost = (host: string): Promise<boolean> => isFree(0, host);

/** The IPv4 addresses of this machine that other machines may be able to reach. */
export const ownHosts = (): readonly string[] =>
  Object.entries(networkInterfaces())
    .filter(([name]) => !/^(?:docker|br-|virbr)/.test(name))
    .flatMap(([, addresses = []]) => addresses)
    .filter(({ family, internal }) => family === "IPv4" && !internal)
    .map(({ address }) => address);

/** A port that is in use, and by what. */
type Obstacle = { readonly port: number; readonly holder: string };

const claims = new Map<number, Server>();

/**
 * Reserves a port range for nodes that are about to start: until `releasePorts`, no other nl of
 * any user takes it. Returns the first conflict, or null.
 */
export async function reservePorts(first: number, count: number): Promise<Obstacle | null> {
  for (let port = first; port < first + count; port++) {
    if (!(await claim(port))) return { port, holder: "another nl process that is starting nodes" };
    if (!(await isFree(port))) return { port, holder: describePortHolder(port) };
  }
  return null;
}

/** Reserves the first free range, starting at `from`. */
export async function reserveFreePorts(from: number, count: number): Promise<number | null> {
  for (let first = from; first + count < PORTS_END; first += PORT_STEP) {
    if ((await reservePorts(first, count)) === null) return first;
  }
  return null;
}

/** Call once the nodes are listening or have failed. */
export function releasePorts(): void {
  for (const claimed of claims.values()) claimed.close();
  claims.clear();
}

/**
 * Reserves a port with an abstract socket, which is exclusive, shares the port's network
 * namespace, and is released when the process exits.
 */
function claim(port: number): Promise<boolean> {
  if (claims.has(port)) return Promise.resolve(true);
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const server = createServer();
  // Without abstract sockets, a conflict surfaces when the node binds the port.
  server.once("error", ({ code }: NodeJS.ErrnoException) => resolve(code !== "EADDRINUSE"));
  server.listen({ path: `\0nl-port-${port}` }, () => {
    server.unref();
    claims.set(port, server);
    resolve(true);
  });
  return promise;
}

/** The first port of a free range of `count` ports, searching from `from` in steps of `step`. */
export async function findFreePorts(
  from: number,
  count: number,
  step: number,
): Promise<number | null> {
  for (let first = from; first + count < PORTS_END; first += step) {
    if ((await firstTaken(first, count)) === null) return first;
  }
  return null;
}

export async function firstTaken(first: number, count: number): Promise<number | null> {
  for (let port = first; port < first + count; port++) {
    if (!(await isFree(port))) return port;
  }
  return null;
}

/** "postgres (pid 912)", if this user is allowed to see the process; Linux only. */
export function describePortHolder(port: number): string {
  const inode = listeningInode(port);
  if (inode === null) return "another process";
  for (const pid of processIds()) {
    if (holdsSocket(pid, inode)) return `${processCommand(pid)} (pid ${pid})`;
  }
  return "another user's process";
}

const LISTEN = "0A";

function listeningInode(port: number): string | null {
  const wanted = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  for (const table of ["/proc/net/tcp", "/proc/net/tcp6"]) {
    for (const line of readLines(table)) {
      const columns = line.trim().split(/\s+/);
      if (columns[1]?.endsWith(wanted) === true && columns[3] === LISTEN) return columns[9] ?? null;
    }
  }
  return null;
}

function readLines(path: string): readonly string[] {
  return tryReadFile(path)?.split("\n") ?? [];
}

/** False if the process exited or belongs to another user. */
function holdsSocket(pid: number, inode: string): boolean {
  const isSocket = (fd: string) => readlinkSync(`/proc/${pid}/fd/${fd}`) === `socket:[${inode}]`;
  return orNull(() => readdirSync(`/proc/${pid}/fd`).some(isSocket)) === true;
}

function processCommand(pid: number): string {
  return readLines(`/proc/${pid}/comm`)[0] ?? "a process";
}
