import { readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type Dockerode from "dockerode";
import type { AttemptId } from "../../../model/ids.ts";
import { isHostDirectory } from "../../../model/node/host-directories.ts";
import { hostKeyOf, nodeKeyOf } from "../../server/host-key.ts";
import { hasTrace } from "../../server/other-hosts.ts";
import { servingHostPid } from "../../server/task-host-file.ts";
import { isAbandonedHelper } from "./container.ts";
import { discard } from "./create.ts";

type Host = { readonly hostKey: string; readonly directory: string };

type Labels = Readonly<Record<string, string>>;

/**
 * Removes this host's containers that are not in use, and those that an earlier host of its node has
 * abandoned. Other nodes' containers stay.
 */
export async function sweepContainers(
  docker: Dockerode,
  host: Host,
  isInUse: (labels: Labels) => boolean,
): Promise<void> {
  const containers = await docker.listContainers({ all: true, filters: { name: ["nl-"] } });
  const others = hostsOfNode(host.directory);
  const isLeftOver = (labels: Labels): boolean => {
    const hostKey = labels["nl.host"] ?? labels["nl.trial"] ?? "";
    if (hostKey === host.hostKey) return isAbandonedHelper(labels) || !isInUse(labels);
    const directory = others.get(hostKey);
    if (directory !== undefined) return isAbandoned(directory, labels["nl.attempt"]);
    // The agent deletes the directory of a replaced host that has no attempts.
    return others.size > 0 && labels["nl.node"] === nodeKeyOf(host.directory);
  };
  const leftOver = containers.filter(({ Labels: labels }) => isLeftOver(labels ?? {}));
  await Promise.all(leftOver.map(({ Id: id }) => discard(docker.getContainer(id))));
}

/** The directories of the node's hosts, by host key. */
function hostsOfNode(directory: string): ReadonlyMap<string, string> {
  const names = isHostDirectory(basename(directory)) ? readdirSync(dirname(directory)) : [];
  const paths = names.filter(isHostDirectory).map((name) => join(dirname(directory), name));
  return new Map(paths.map((path) => [hostKeyOf(path), path]));
}

/** The agent starts a host for a directory that has attempts, and that host adopts or sweeps. */
const isAbandoned = (directory: string, attemptId: string | undefined): boolean =>
  servingHostPid(directory) === null &&
  (attemptId === undefined || !hasTrace(directory, attemptId as AttemptId));
