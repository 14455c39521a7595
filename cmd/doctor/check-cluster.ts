import type { Result } from "../../engine/lib/result.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import { pauseText } from "../../engine/model/notes/pause-text.ts";
import { readFallback } from "../../engine/task-host/drivers/driver-fallback.ts";
import { counted } from "../../engine/ui/view/format.ts";
import type { CommandContext } from "../cli/world.ts";
import { atBootCommand, bootDoubt, localBootState } from "../up/at-boot/boot-state.ts";
import { restartHint } from "../up/restart-hint.ts";
import { type Finding, fine, warning } from "./finding.ts";
import type { ReachedCluster } from "./reach-cluster.ts";

/** Whether the local cluster returns after a reboot. */
export function findBoot(context: CommandContext): readonly Finding[] {
  const state = localBootState(context);
  if (state === null) return [];
  const doubt = state.ok ? bootDoubt(state.value) : "";
  if (doubt !== "") return [warning("boot", `the cluster has a crontab line${doubt}`)];
  if (state.ok) return [fine("boot", `the cluster starts at boot: ${state.value}`)];
  const detail = `the cluster and its schedules do not start at boot: ${state.error}`;
  return [warning("boot", detail, atBootCommand(context))];
}

/**
 * A missing cluster is not a problem of the machine. `here`: nodes that can be started locally.
 * `isBrief` leaves out a single server's leadership, and what the checks of drivers have reported.
 */
export function findCluster(
  answer: Result<ReachedCluster, NlError>,
  here: readonly string[],
  isBrief: boolean,
): readonly Finding[] {
  if (!answer.ok) {
    const { code, message, hint } = answer.error;
    if (code === "no_cluster") return [fine("cluster", `${message} (${hint})`)];
    return [warning("cluster", message, "")];
  }
  const { clusterName, leaderId, nodeId, peers, warnings, pause } = answer.value.status;
  const down = peers.filter(({ role }) => role === "down");
  const ledBy = isBrief && peers.length === 1 ? "" : `, led by ${leaderId}`;
  const isRepeated = (text: string): boolean =>
    isBrief && here.includes(nodeId) && readFallback(text)?.kind === "sandbox";
  const leader =
    leaderId === ""
      ? warning(
          "cluster",
          `"${clusterName}" has no leader: writes wait`,
          here.length > 0 ? "nl up" : "",
        )
      : fine("cluster", `"${clusterName}"${ledBy}, ${counted(peers.length, "server")}`);
  return [
    leader,
    ...(pause ? [warning("cluster", pauseText(pause, Date.now()), "nl cluster resume")] : []),
    ...down.map((peer) =>
      warning("cluster", `${peer.nodeId} is down`, restartHint(peer.nodeId, here)),
    ),
    ...warnings
      .filter((text) => !isRepeated(text))
      .map((text) => warning("cluster", `${nodeId}: ${text}`)),
  ];
}
