import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { orNull } from "../../../engine/lib/result.ts";
import { tryParseJson } from "../../../engine/lib/text/try-parse-json.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { nlFailure } from "../../cli/nl-failure.ts";
import { MESSAGE_PREFIX, type Replies } from "./messages.ts";
import type { NodeBinary } from "./node-binary.ts";

const PROBE_MILLIS = 30_000;

/** 0 for a binary that is too old to report its level. */
export const reportedLevel = ({ featureLevel = 0 }: Replies["ready"]): number => featureLevel;

/**
 * The highest feature level that a binary supports. Null if it does not run on this machine, as
 * with another architecture: each host then reports the level before its node is changed.
 */
export function binaryLevel({ isDefault, bytes }: NodeBinary): number | null {
  if (isDefault) return FEATURE_LEVEL;
  const directory = orNull(() => mkdtempSync(join(tmpdir(), "nl-binary-")));
  if (directory === null) return null;
  const output = orNull(() => {
    // A download is not executable. Without input, the command only greets.
    const copy = join(directory, "nl");
    writeFileSync(copy, bytes, { mode: 0o700 });
    const options = {
      stdin: "ignore",
      cwd: directory,
      timeout: PROBE_MILLIS,
      killSignal: "SIGKILL",
    } as const;
    return Bun.spawnSync([copy, "install-node", copy], options).stdout.toString();
  });
  rmSync(directory, { recursive: true, force: true });
  const line = output?.split("\n").find((one) => one.startsWith(MESSAGE_PREFIX)) ?? "";
  const reply = Object(tryParseJson(line.slice(MESSAGE_PREFIX.length)));
  return reply.kind === "ready" ? reportedLevel(reply) : null;
}

export const OLD_CLUSTER_STEPS =
  "with the previous nl, save a backup, let the jobs end, and stop every node (nl down). " +
  "Then start all with this binary (nl up). " +
  "For other machines, or for 1.6.0 with a held level, see nl help upgrades";

/** Such a cluster would stop serving with the first leader of this version. `--force` is no help. */
export function rejectOldCluster(clusterLevel: number): void {
  if (clusterLevel >= OLDEST_LEVEL) return;
  throw nlFailure(
    "refused",
    `the cluster runs at feature level ${clusterLevel}, but this nl changes a running cluster ` +
      `only from level ${OLDEST_LEVEL} (nl 1.6.0)`,
    OLD_CLUSTER_STEPS,
  );
}

export function requireLevel(supported: number | null, clusterLevel: number): void {
  if (supported === null || supported >= clusterLevel) return;
  const level = supported === 0 ? "a lower feature level" : `feature level ${supported}`;
  throw nlFailure(
    "wrong_state",
    `the binary supports ${level}, but the cluster is at ${clusterLevel}`,
    "use a newer nl; a cluster cannot go back after its level has risen (nl help upgrades)",
  );
}
