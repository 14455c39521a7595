import { writeSync } from "node:fs";
import { basename, dirname } from "node:path";
import { succeeds } from "../../../engine/lib/result.ts";
import { tryParseJson } from "../../../engine/lib/text/try-parse-json.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { firstArgument } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { createWaitLimit } from "../../cli/input/wait-timeout.ts";
import { EXIT_FAILED } from "../../cli/report-error.ts";
import { rejectBusyOldHosts } from "../../data-root/old-task-hosts.ts";
import { withRootLock } from "../../data-root/root-lock.ts";
import { bootId } from "../rolling/boot-id.ts";
import { testBinary } from "../rolling/test-binary.ts";
import { HostNode } from "./host-node.ts";
import { MESSAGE_PREFIX, type Replies, type Requests, ROLLING_PROTOCOL } from "./messages.ts";

/** A connection can vanish without being closed, and must not hold the node's lock for ever. */
const SILENCE_MILLIS = 300_000;

type Request = { [K in keyof Requests]: Requests[K] & { readonly kind: K } }[keyof Requests];
type NextRequest = () => Promise<Request | null>;

export const installNode = command({
  name: "install-node",
  ignoresContext: true,
  summary: "Install or uninstall a node on this machine (started by nl cluster add and remove)",
  operation: "local",
  examples: [],
  positionals: { name: "PROGRAM", min: 1, max: 1 },
  async run(args, world) {
    const lines = world.inputLines()[Symbol.asyncIterator]();
    const next: NextRequest = async () => {
      const line = await createWaitLimit(AbortSignal.timeout(SILENCE_MILLIS)).within(lines.next());
      const request = line?.done === false ? Object(tryParseJson(line.value)) : null;
      return request?.kind === "wait" ? next() : request;
    };
    reply("ready", {
      protocol: ROLLING_PROTOCOL,
      bootId: bootId(),
      featureLevel: FEATURE_LEVEL,
      canInherit: true,
    });
    const first = await next();
    if (first?.kind !== "inspect" && first?.kind !== "find") return EXIT_FAILED;
    const node = new HostNode(firstArgument(args), first.flags, { world });
    if (first.kind === "find") {
      await withRootLock(node.directory, world, () => uninstall(node, next));
      return 0;
    }
    const isNew = await withRootLock(node.directory, world, () => install(node, first, next));
    let request = await next();
    for (; request?.kind === "diagnose"; request = await next()) {
      reply("diagnosed", { drivers: await node.drivers() });
    }
    // The node may be a member by now, so silence is no reason to delete it.
    if (isNew && request?.kind === "undo") await node.remove();
    return 0;
  },
});

async function uninstall(node: HostNode, next: NextRequest): Promise<void> {
  reply("inspected", { node: node.find(), directory: node.directory });
  if ((await next())?.kind === "uninstall") reply("uninstalled", await node.uninstall());
}

/** Returns whether a new node is running. One that was not reported as started is deleted. */
async function install(
  node: HostNode,
  { servers, isServer = false }: Requests["inspect"],
  next: NextRequest,
): Promise<boolean> {
  reply("inspected", {
    node: await node.inspect(isServer),
    directory: node.directory,
    replaced: node.replacedSettings(),
    isCurrent: node.isCurrent(servers),
  });
  const request = await serveChanges(node, next);
  if (request?.kind === "start") reply("started", await node.start(request));
  if (request?.kind !== "join") return false;
  const offered = request.caller && (await node.offerAccount(request.caller));
  const warning = node.keptSettings();
  const nodeId = await node.join(request, (rpcAddress) => reply("joining", { rpcAddress }));
  let isStarted = false;
  try {
    const isConnected = reply("joined", { nodeId, warning, ...offered });
    const start = isConnected ? await serveChanges(node, next) : null;
    isStarted = start?.kind === "start" && reply("started", await node.start(start));
    return isStarted;
  } finally {
    if (!isStarted) await node.remove();
  }
}

/** Returns the first request that is neither `inherit` nor part of a rolling change. */
async function serveChanges(node: HostNode, next: NextRequest): Promise<Request | null> {
  let isReplaced = false;
  try {
    for (;;) {
      const request = await next();
      switch (request?.kind) {
        case "replace":
          isReplaced = true;
          reply("started", await node.replace(request));
          continue;
        case "diagnose":
          reply("diagnosed", { drivers: await node.drivers() });
          continue;
        case "inherit":
          reply("inherited", await node.inherit(request));
          continue;
        case "test":
          await rejectBusyOldHosts(node.directory);
          await testBinary(dirname(node.directory), basename(node.directory));
          break;
        case "keep":
          node.keep();
          reply("kept", {});
          continue;
        case "restore":
          await node.restore();
          break;
        case "reboot":
          node.reboot(request);
          break;
        default:
          return request;
      }
      reply("done", {});
    }
  } finally {
    // The command may have been killed, or lost its connection.
    if (isReplaced) await node.restore();
  }
}

/** Returns false if the connection has ended. */
function reply<K extends keyof Replies>(kind: K, message: Replies[K]): boolean {
  return succeeds(() =>
    writeSync(1, `\n${MESSAGE_PREFIX}${JSON.stringify({ kind, ...message })}\n`),
  );
}
