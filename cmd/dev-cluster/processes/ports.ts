import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { createServer, type Server } from "node:net";

/** From one row of ports to the next that is looked at. */
export const PORT_STEP = 100;
/** From here on the kernel lends ports to whoever connects. */
const PORTS_END = 32_768;

/** True when nobody listens on this TCP port of an address of this machine. */
export function isFree(port: number, host = "127.0.0.1"): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once("error", () => resolve(false));
    probe.listen({ port, host, exclusive: true }, () => {
      probe.close(() => resolve(true));
    });
  });
}

/** What keeps nodes from a port. */
type Obstacle = { readonly port: number; readonly holder: string };

const claims = new Map<number, Server>();

/**
 * Claims a row of ports for nodes that will listen there: until `letPortsGo` no other nl takes them,
 * whoever runs it. Else whatever is in the way.
 */
export async function claimRow(first: number, count: number): Promise<Obstacle | null> {
  for (let port = first; port < first + count; port++) {
    if (!(await claim(port))) return { port, holder: "another nl that starts nodes" };
    if (!(await isFree(port))) return { port, holder: holderOf(port) };
  }
  return null;
}

/** Claims the first row from `from` on that nothing is in the way of. */
export async function claimFreeRow(from: number, count: number): Promise<number | null> {
  for (let first = from; first + count < PORTS_END; first += PORT_STEP) {
    if ((await claimRow(first, count)) === null) return first;
  }
  return null;
}

/** The nodes listen, or never will. */
export function letPortsGo(): void {
  for (const claimed of claims.values()) claimed.close();
  claims.clear();
}

/** By a name that one process has at a time, in the same network as the port; it goes with the process. */
function claim(port: number): Promise<boolean> {
  if (claims.has(port)) return Promise.resolve(true);
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const server = createServer();
  // Where there are no such names, nodes find out by themselves.
  server.once("error", ({ code }: NodeJS.ErrnoException) => resolve(code !== "EADDRINUSE"));
  server.listen({ path: `\0nl-port-${port}` }, () => {
    server.unref();
    claims.set(port, server);
    resolve(true);
  });
  return promise;
}

/** The first port of a row of `count` free ones, starting at `from` in steps of `step`. */
export async function findFreeRow(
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

/** "postgres (pid 912)", as far as this user may know; Linux only. */
export function holderOf(port: number): string {
  const inode = listeningInode(port);
  if (inode === null) return "another process";
  for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    if (holdsSocket(pid, inode)) return `${commandOf(pid)} (pid ${pid})`;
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
  try {
    return readFileSync(path, "utf8").split("\n");
  } catch {
    return []; // Not Linux: the holder stays unnamed.
  }
}

function holdsSocket(pid: string, inode: string): boolean {
  try {
    return readdirSync(`/proc/${pid}/fd`).some(
      (fd) => readlinkSync(`/proc/${pid}/fd/${fd}`) === `socket:[${inode}]`,
    );
  } catch {
    return false; // Gone meanwhile, or another user's.
  }
}

function commandOf(pid: string): string {
  return readLines(`/proc/${pid}/comm`)[0] ?? "a process";
}
