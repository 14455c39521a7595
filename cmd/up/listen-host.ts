import { lookup } from "node:dns/promises";
import { hostOf } from "../../engine/lib/network/host-of.ts";
import { isLoopback } from "../../engine/model/node/is-loopback.ts";
import { isWildcard } from "../agent/settings/listen-addresses.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { LOOPBACK_HOST, type SavedSettings } from "../data-root/cluster-file.ts";
import { isOwnHost, ownHosts } from "../data-root/ports.ts";
import type { UpArgs } from "./up.ts";

/** `--listen HOST:PORT` as `--listen HOST --port-base PORT`. An IPv6 host gets its brackets. */
export function splitListenFlag(args: UpArgs, world: Pick<World, "err">): UpArgs {
  const text = args.listen;
  if (text === undefined) return args;
  const address = /^[\da-f]*:[\da-f]*:[\da-f:]*$/i.test(text) ? `[${text}]` : text;
  const [, host = "", port] = /^(\[[\da-f:]+\]|[a-z\d.-]+)(?::(\d+))?$/i.exec(address) ?? [];
  if (host === "") throw new UsageError(`--listen "${text}" is not an address`, listenHint());
  if (isWildcard(host)) {
    throw new UsageError(`other machines cannot connect to --listen ${text}`, listenHint());
  }
  if (port !== undefined && (args["port-base"] ?? port) !== port) {
    throw new UsageError("--listen and --port-base specify different ports", "remove one of them");
  }
  const used = isLoopback(host) ? LOOPBACK_HOST : host;
  if (used !== host && host !== "localhost") {
    world.err(`warning: on loopback, the cluster listens on ${used}, not on ${host}\n`);
  }
  return { ...args, listen: used, "port-base": port ?? args["port-base"] };
}

/** Rejects a host on which the nodes could not listen, before any of them is stopped or started. */
export async function checkHost(host: string, settings: SavedSettings): Promise<void> {
  // Behind NAT, the advertised address belongs to the router.
  if (host === LOOPBACK_HOST || "NL_BIND" in settings) return;
  const bare = hostOf(`${host}:`);
  const resolved = await lookup(bare).catch(() => null);
  if (resolved !== null && isLoopback(resolved.address)) {
    throw nlFailure("refused", `${host} resolves to ${resolved.address} here`, listenHint());
  }
  if (await isOwnHost(bare)) return;
  throw nlFailure(
    "refused",
    `cannot listen on ${host}: it is not an address of this machine`,
    `${listenHint()}; for this machine only: --listen ${LOOPBACK_HOST}; behind NAT, set NL_BIND=0.0.0.0`,
  );
}

/** The command that opens the local cluster, with an address that this machine has. */
export const listenHint = (host = ownHosts()[0] ?? "ADDRESS"): string =>
  `use an address of this machine: nl up --listen ${host}`;
