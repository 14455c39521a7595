import { readFileSync, readlinkSync } from "node:fs";
import { basename, dirname } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { parseArguments } from "../cli/parse-arguments.ts";
import { agentPid } from "../data-root/node-process.ts";
import { processesUnder } from "../data-root/process-scan.ts";
import { agent } from "./agent.ts";
import type { SettingValues } from "./settings/settings.ts";

/** How a running agent was started. */
export type AgentStart = {
  readonly args: SettingValues;
  readonly env: Readonly<Record<string, string>>;
  readonly workingDirectory: string;
};

/** Also finds an agent that waits for its address, and therefore has no pid file yet. */
export function findAgentPid(directory: string): number | null {
  const [root, name] = [dirname(directory), basename(directory)];
  const starting = () =>
    processesUnder(root).find(({ kind, nodeId }) => kind === "agent" && nodeId === name);
  return agentPid(root, name) ?? starting()?.pid ?? null;
}

/** Null if the process belongs to another user, or has a flag that this version does not know. */
export const readAgentStart = (pid: number): AgentStart | null =>
  orNull(() => {
    const read = (name: string) =>
      readFileSync(`/proc/${pid}/${name}`, "utf8").split("\0").slice(0, -1);
    const words = read("cmdline");
    const first = words.findIndex((word) => word === "agent" || word === "server") + 1;
    const variables = read("environ").map((one) => one.split(/=(.*)/s, 2));
    return {
      args: parseArguments(agent, words.slice(first)),
      env: Object.fromEntries(variables),
      workingDirectory: readlinkSync(`/proc/${pid}/cwd`),
    };
  });
