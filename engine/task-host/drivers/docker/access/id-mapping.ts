import { readFileSync } from "node:fs";
import type Dockerode from "dockerode";
import { orNull } from "../../../../lib/result.ts";
import { unlessAborted } from "../../unless-aborted.ts";
import type { DaemonCapabilities, IdMap, IdRange } from "../capabilities.ts";
import { httpStatus } from "../failure.ts";
import { emptyImage } from "../image.ts";
import { despitePruning } from "../pruned.ts";
import { helperOptions, runHelper } from "./helper-container.ts";

export type IdMapping = Pick<DaemonCapabilities, "isRootless" | "remappedIds">;

type Trial = {
  readonly docker: Dockerode;
  readonly labels: Record<string, string>;
  readonly log: DaemonCapabilities["log"];
  /** Null without a default image. */
  readonly imageId: string | null;
  readonly signal: AbortSignal;
};

const FILES = ["/proc/self/uid_map", "/proc/self/gid_map"] as const;
const ALL_IDS = 2 ** 32 - 1;

/**
 * Finds who owns a container's files on the node, from the maps that the kernel shows a container.
 * A daemon's description of itself differs between programs and versions. Null if no container can
 * print the maps. Throws if the daemon does not respond.
 */
export async function findIdMapping(trial: Trial): Promise<IdMapping | null> {
  const map = await readIdMap(trial, { hasDaemonIds: false });
  if (map === null) return null;
  if (map.uids[0]?.count === ALL_IDS || Bun.deepEquals(map, ownIdMap()))
    return { isRootless: false, remappedIds: null };
  const remapped = { isRootless: false, remappedIds: map };
  if (nodeId(map.uids, 0) !== process.getuid?.()) return remapped;
  // `userns-remap` can also map user 0 to nl's account, but then a container can leave the mapping.
  const ofDaemon = await readIdMap(trial, { hasDaemonIds: true });
  return Bun.deepEquals(ofDaemon, map) ? { isRootless: true, remappedIds: null } : remapped;
}

/** An ID outside every range stays as it is. No container starts with it. */
export function nodeId(ranges: readonly IdRange[], id: number): number {
  const range = ranges.find(({ inside, count }) => inside <= id && id < inside + count);
  return range === undefined ? id : range.outside + id - range.inside;
}

/** Parses the output of `grep` for both files, which has the file's name in each line. */
function parseIdMap(text: string): IdMap | null {
  const rangesOf = (file: string): readonly IdRange[] =>
    [...text.matchAll(new RegExp(`${file}: *(\\d+) +(\\d+) +(\\d+)`, "g"))].map((match) => ({
      inside: Number(match[1]),
      outside: Number(match[2]),
      count: Number(match[3]),
    }));
  const [uids, gids] = [rangesOf(FILES[0]), rangesOf(FILES[1])];
  return uids.length > 0 && gids.length > 0 ? { uids, gids } : null;
}

/** If nl and the daemon are in one user namespace, as in LXC, a container shows this map too. */
const ownIdMap = (): IdMap | null =>
  orNull(() =>
    parseIdMap(FILES.map((file) => readFileSync(file, "utf8").replace(/^/gm, `${file}:`)).join()),
  );

/** With the default image's `grep`, or else with this machine's. */
async function readIdMap(
  { docker, labels, log, imageId, signal }: Trial,
  { hasDaemonIds }: { readonly hasDaemonIds: boolean },
): Promise<IdMap | null> {
  const readIn = async (image: string | null): Promise<IdMap | null> => {
    const options = helperOptions({
      name: `nl-ids-${crypto.randomUUID().slice(0, 8)}`,
      labels,
      image: image ?? (await unlessAborted(signal, emptyImage(docker))),
      command: ["grep", "", ...FILES],
      hasNodePrograms: image === null,
      hasDaemonIds,
      log,
    });
    const output = (container: Dockerode.Container) =>
      container.logs({ stdout: true, abortSignal: signal });
    return parseIdMap(`${await runHelper({ docker, options, signal }, output)}`);
  };
  for (const image of new Set([imageId, null])) {
    const map = await despitePruning(signal, () => readIn(image)).catch((error: unknown) => {
      if (httpStatus(error) === null) throw error;
      return null;
    });
    if (map !== null) return map;
  }
  return null;
}
