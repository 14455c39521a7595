import { hostname } from "node:os";
import type { Client, Node } from "../../../engine/client/client.ts";
import { orNull } from "../../../engine/lib/result.ts";
import type { NodeLabels } from "../../../engine/model/jobs/constraints.ts";
import { isShared, machineName } from "../../../engine/model/jobs/here.ts";
import { BOOT_LABEL, SYSTEM_LABEL } from "../../../engine/model/node/machine-id.ts";
import { isUp, statusOf } from "../../../engine/model/node/node-status.ts";
import { systemLabels } from "../../../engine/task-host/lease/machine-labels.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";

type Shell = {
  readonly name: string;
  readonly labels: NodeLabels;
  /** Of its jobs with `here`. */
  readonly directories: readonly string[];
};

/** After a reboot, a node keeps its previous boot until it registers or has been silent for 10 s. */
const REBOOTED_MILLIS = 15_000;
const POLL_MILLIS = 250;

/** Throws if jobs that name this machine by its host name would run on another machine. */
export async function rejectNamesake(
  client: Pick<Client, "listNodes" | "whoAmI">,
  directories: readonly string[],
): Promise<void> {
  const shell = { name: hostname(), labels: orNull(systemLabels) ?? {}, directories };
  const deadline = performance.now() + REBOOTED_MILLIS;
  for (; ; await Bun.sleep(POLL_MILLIS)) {
    const { nodes } = orFail(await client.listNodes());
    if (locateNodes(nodes, shell) === "here") return;
    // Only this rare case is worth a second call.
    const found = locateNodes(usableBy(orFail(await client.whoAmI()).user, nodes), shell);
    if (found === "here") return;
    if (found === "elsewhere" || performance.now() > deadline) break;
  }
  throw nlFailure(
    "wrong_state",
    `the cluster's ${shell.name} is another machine with the same host name, so the job would not run here`,
    `change this machine's host name and run nl worker up; to run it there, write machine: ${shell.name} in a job file`,
  );
}

/** The personal worker of another user never gets the job, whatever its machine is called. */
export const usableBy = (user: string, nodes: readonly Node[]): readonly Node[] =>
  nodes.filter(({ owner }) => !owner || owner === `user/${user}`);

/** `here` includes every case in which nothing shows otherwise. */
export function locateNodes(
  nodes: readonly Node[],
  { name, labels: own, directories }: Shell,
): "here" | "elsewhere" | "another boot" {
  const differs = ({ labels }: Node, label: string): boolean =>
    label in own && label in labels && labels[label] !== own[label];
  const named = nodes.filter(({ labels }) => machineName(labels) === name);
  const isLocal = (directory: string) => !named.some(({ labels }) => isShared(directory, labels));
  if (named.length === 0 || !directories.some(isLocal)) return "here";
  if (!named.every((node) => differs(node, BOOT_LABEL))) return "here";
  const alike = named.filter((node) => !differs(node, SYSTEM_LABEL));
  if (alike.length === 0) return "elsewhere";
  return alike.every((node) => isUp(statusOf(node).status)) ? "another boot" : "here";
}
