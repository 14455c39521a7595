import { createInterface } from "node:readline";
import { shellWord } from "../../../cmd/cli/program-name.ts";
import {
  MESSAGE_PREFIX,
  type Replies,
  type Requests,
  ROLLING_PROTOCOL,
} from "../../../cmd/cluster/add/messages.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { directoryOwner } from "../../../engine/node/open-node.ts";

/**
 * Replaces `ssh` and the host behind it, because the real `nl install-node` would install a service
 * on this machine. The node that it joins and starts is real.
 */

type Host = {
  readonly binary: string;
  readonly directory: string;
  readonly listen: string;
  readonly driver: string;
};

type Request = { [K in keyof Requests]: Requests[K] & { readonly kind: K } }[keyof Requests];

/** The host reports this small program as its installed nl, so that nothing is copied. */
export const INSTALLED_BINARY = "/bin/sh";

/** The text of an `ssh` that reaches this host, whatever its arguments are. */
export function scriptedHost(host: Host): string {
  const words = [process.execPath, import.meta.path, JSON.stringify(host)];
  return `#!/bin/sh\nexec ${words.map(shellWord).join(" ")}\n`;
}

if (import.meta.main) await serve(JSON.parse(process.argv[2] ?? ""));

async function serve(host: Host): Promise<void> {
  const script = `uname -sm; echo /lib*/ld-*.so.*; sha256sum ${INSTALLED_BINARY}`;
  const printed = Bun.spawnSync(["sh", "-c", script]).stdout.toString();
  const [system = "", loaders = "", sum = ""] = printed.split("\n");
  reply("host", { system, loaders, connection: "", sha256: sum.slice(0, 64), taskHosts: "" });
  reply("copied", {});
  reply("ready", { protocol: ROLLING_PROTOCOL, featureLevel: FEATURE_LEVEL });
  for await (const line of createInterface({ input: process.stdin })) {
    if (line.startsWith('{"kind"')) answer(JSON.parse(line), host);
  }
}

function answer(request: Request, { binary, directory, listen, driver }: Host): void {
  const flags = ["--dir", directory, "--roles", "worker", "--driver", driver];
  if (request.kind === "inspect" || request.kind === "find") {
    reply("inspected", { node: findNode(directory), directory });
  } else if (request.kind === "join") {
    reply("joining", { rpcAddress: listen });
    // This command joins without starting the node.
    const install = ["service", "install", "--unit-dir", `${directory}-units`, "--listen", listen];
    const joining = ["--join", request.token, "--addr", request.addresses.join()];
    Bun.spawnSync([binary, ...install, ...joining, ...flags], { stderr: "inherit" });
    reply("joined", { nodeId: findNode(directory)?.nodeId ?? "" });
  } else if (request.kind === "start") {
    Bun.spawn([binary, "agent", ...flags], { stdio: ["ignore", "ignore", "ignore"] }).unref();
    reply("started", { isChanged: true, how: "test process", warning: "" });
  } else if (request.kind === "diagnose") {
    reply("diagnosed", { drivers: [] });
  } else if (request.kind === "uninstall") {
    reply("uninstalled", { keptProgram: "" });
  }
}

function findNode(directory: string): Replies["inspected"]["node"] {
  const owner = directoryOwner(directory);
  return owner.ok ? { ...owner.value, isManaged: true } : null;
}

function reply<K extends keyof Replies>(kind: K, message: Replies[K]): void {
  console.log(`${MESSAGE_PREFIX}${JSON.stringify({ kind, ...message })}`);
}
