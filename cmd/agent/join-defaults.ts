import { connect } from "node:net";
import { dirname, join } from "node:path";
import { nlError } from "../../engine/model/error-code.ts";
import type { NodeAddresses } from "../../engine/node/node-addresses.ts";
import { splitAddress } from "../../engine/node/node-addresses.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { dataRoot } from "../dev-cluster/data-root.ts";
import { isFree } from "../dev-cluster/processes/ports.ts";
import { HTTP_OFFSET } from "./settings/listen-addresses.ts";

/** What a node that joins need not be told: where its data is, and where the others reach it. */

const PORT = 7171;
/** So many nodes of one machine find a place by themselves. */
const PORTS_MAX = 100;
const CONNECT_MILLIS = 3_000;

/** Beside the local cluster's, or in the directory that was named for nl's data. */
export function joinedDirectory(env: World["env"]): string {
  const root = dataRoot(null, env);
  return join(env["NL_DATA_DIR"] ? root : dirname(root), "node");
}

/** The address from which this machine reaches a member is one where that member reaches it. */
export async function ownAddresses(members: readonly string[]): Promise<NodeAddresses> {
  for (const member of members) {
    const host = await hostTowards(splitAddress(member));
    if (host === null) continue;
    const port = await freePort(host);
    const shown = host.includes(":") ? `[${host}]` : host;
    return { rpcAddress: `${shown}:${port}`, httpAddress: `${shown}:${port + HTTP_OFFSET}` };
  }
  const sentence = `cannot join at ${members.join(", ")}: nobody answers there`;
  const hint = "name the web address of a running member (its gRPC port plus ten, as a rule)";
  throw new NlFailure(nlError("unreachable", sentence, `${hint} with --addr`));
}

function hostTowards(member: ReturnType<typeof splitAddress>): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = connect(member);
    const end = (host: string | null): void => {
      socket.destroy();
      resolve(host);
    };
    socket.setTimeout(CONNECT_MILLIS, () => end(null));
    socket.once("error", () => end(null));
    socket.once("connect", () => end(socket.localAddress?.replace(/^::ffff:/, "") ?? null));
  });
}

async function freePort(host: string): Promise<number> {
  for (let port = PORT; port < PORT + PORTS_MAX; port++) {
    if ((await isFree(port, host)) && (await isFree(port + HTTP_OFFSET, host))) return port;
  }
  const sentence = `no port from ${PORT} on is free at ${host}`;
  throw new NlFailure(nlError("refused", sentence, "choose one: --listen HOST:PORT"));
}
