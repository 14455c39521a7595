import { hostOf } from "../../engine/lib/network/host-of.ts";
import { isLoopback } from "../../engine/model/node/is-loopback.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { givenAddresses } from "../connection/connect.ts";
import { usingClient } from "../connection/with-client.ts";
import { isOwnHost } from "../data-root/ports.ts";
import { printValue } from "../print/print-value.ts";

export const ui = command({
  name: "ui",
  summary: "Print a login URL for the web dashboard",
  operation: "Access.CreateLogin",
  examples: ["nl ui"],
  run: usingClient(async (client, { args, world }) => {
    const login = orFail(await client.createLogin());
    const { url, note } = await chooseLink(login, givenAddresses(args, world));
    const data = { url, expiresAt: new Date(login.expiresAt).toISOString() };
    printValue(url, data, { args, world });
    world.err(`this link works once and expires in two minutes\n${note}`);
  }),
});

/** Plain HTTP needs no trusted certificate, but is served only on the server's own machine. */
async function chooseLink(
  { url, remoteUrl }: { readonly url: string; readonly remoteUrl?: string | undefined },
  servers: readonly string[],
): Promise<{ readonly url: string; readonly note: string }> {
  if (remoteUrl !== undefined) {
    const isHere = await isOwnHost(new URL(remoteUrl).hostname.replaceAll(/[[\]]/g, ""));
    if (isHere) return { url, note: `on another machine, open ${remoteUrl}\n` };
    return { url: remoteUrl, note: "" };
  }
  const { host, port } = new URL(url);
  const areHere = await Promise.all(servers.map((server) => isOwnHost(hostOf(server))));
  if (!isLoopback(host) || areHere.every(Boolean)) return { url, note: "" };
  const tunnel = `ssh -L ${port}:${host} SERVER`;
  return { url, note: `! it opens only on the server, or through a tunnel: ${tunnel}\n` };
}
