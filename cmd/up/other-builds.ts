import { readFileSync } from "node:fs";
import { orNull } from "../../engine/lib/result.ts";
import {
  runningExecutable,
  runsAnotherExecutable,
  tryStat,
} from "../../engine/task-host/executable.ts";
import { sourceCommit } from "../cli/source-commit.ts";
import type { LocalCluster } from "../data-root/cluster-file.ts";
import { agentPid } from "../data-root/node-process.ts";
import { runsCheckoutOf } from "./source-agent.ts";

type Agent = { readonly id: string; readonly pid: number };
type Local = { readonly root: string; readonly cluster: LocalCluster };

/** The running agents whose restart by this command would be an upgrade or a downgrade. */
export const otherBuilds = (options: Local): readonly Agent[] =>
  outdatedAgents(options).filter(({ pid }) => !isCopy(pid));

export const outdatedAgents = ({ root, cluster }: Local): readonly Agent[] =>
  cluster.nodes.flatMap(({ id }) => {
    const pid = agentPid(root, id);
    return pid !== null && runsAnotherExecutable(pid) ? [{ id, pid }] : [];
  });

/** Whether a process runs this build from another file, or from its source. */
function isCopy(pid: number): boolean {
  if (runsCheckoutOf(pid, sourceCommit())) return true;
  const [own, other] = [runningExecutable(), runningExecutable(pid)];
  if (tryStat(own)?.size !== tryStat(other)?.size) return false;
  // The process may have exited.
  return orNull(() => readFileSync(own).equals(readFileSync(other))) === true;
}
