import { statSync } from "node:fs";
import { resolve } from "node:path";
import { err, ok, type Result } from "../../../engine/lib/result.ts";
import { isTemporaryWorker } from "../../../engine/node/known-servers.ts";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import { type AgentStart, findAgentPid, readAgentStart } from "../../agent/agent-process.ts";
import { envVariableName, SETTINGS, settingValue } from "../../agent/settings/settings.ts";
import { runTool } from "../../cli/process/run-tool.ts";
import { isJoined } from "../../nodes/machine-nodes.ts";
import type { HostObstacle, NodeFlags } from "./messages.ts";
import type { NodeService } from "./node-service.ts";

/** The variables that settings fall back to. */
const STANDARD_VARIABLES: Readonly<Record<string, readonly string[]>> = {
  "store-credentials": ["AWS_ACCESS_KEY_ID"],
  "store-endpoint": ["AWS_ENDPOINT_URL"],
  "store-region": ["AWS_REGION"],
};

/**
 * The flags of a node that `nl cluster add` did not install, as its agent has them now. They are
 * null if it is stopped. No setting may be lost, and nothing else may start the node afterwards.
 */
export function planAdoption(
  directory: string,
  { service, given }: { readonly service: NodeService; readonly given: NodeFlags },
): Result<NodeFlags | null, HostObstacle> {
  const reject = (problem: string, hint: string) => err({ problem, hint });
  if (!isJoined(directory)) return reject("which nl up manages", "use nl up on that machine");
  if (isTemporaryWorker(directory)) return reject("which is temporary", "use another --dir");
  if (statSync(directory).uid !== process.getuid?.())
    return reject("which belongs to another account", "log in as the owner of that directory");
  const pid = findAgentPid(directory);
  if (pid === null) {
    if (!service.hasOwnUnit()) return ok(null);
    return reject("whose service is stopped", "start it, so that its settings can be read");
  }
  if (service.runningBinary === null)
    return reject("which has not started yet", "see on that machine: nl doctor");
  const unit = service.hasOwnUnit() ? null : unitOf(pid);
  if (unit !== null)
    return reject(
      `which ${unit} runs`,
      "disable and stop that unit, and give its settings as flags",
    );
  const start = readAgentStart(pid);
  if (start === null)
    return reject("whose settings cannot be read", "stop it, and give them as flags");
  // A variable may hold a password, which must not move to a command line unasked.
  const variables = Object.keys(SETTINGS)
    .filter(
      (name) => name !== "dir" && !(name in given) && settingValue(start.args, name) === undefined,
    )
    .flatMap((name) => [envVariableName(name), ...(STANDARD_VARIABLES[name] ?? [])])
    .filter((variable) => start.env[variable]);
  if (variables.length === 0) return ok(flagsOf(start));
  return reject(
    `whose agent has settings in its environment (${variables.join(", ")})`,
    "give them as flags (nl help config); a flag with an empty value drops one",
  );
}

/** The systemd service whose main process this is. */
function unitOf(pid: number): string | null {
  const cgroups = tryReadFile(`/proc/${pid}/cgroup`) ?? "";
  const unit = /\/([^/\n]+\.service)(?:\/(?!.*\.service).*)?$/m.exec(cgroups)?.[1];
  if (unit === undefined) return null;
  const isMain = (manager: string): boolean => {
    const property = runTool(
      ["systemctl", manager, "show", "--property=MainPID", unit],
      process.env,
    );
    return property.ok && property.value.trim() === `MainPID=${pid}`;
  };
  return ["--system", "--user"].some(isMain) ? unit : null;
}

/** The service has another working directory, so paths become absolute. */
function flagsOf({ args, env, workingDirectory }: AgentStart): NodeFlags {
  const config = args.config ?? env["NL_CONFIG"];
  const settings = Object.entries(SETTINGS).flatMap(([name, { valueHint }]) => {
    const value = settingValue(args, name);
    if (name === "dir" || !value) return [];
    const isPath = valueHint === "FILE" && typeof value === "string";
    return [[name, isPath ? resolve(workingDirectory, value) : value]];
  });
  return {
    ...Object.fromEntries(settings),
    ...(config && { config: resolve(workingDirectory, config) }),
  };
}
