import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { orNull } from "../../../engine/lib/result.ts";
import { tryParseJson } from "../../../engine/lib/text/try-parse-json.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { nlFailure } from "../../cli/nl-failure.ts";
import { MESSAGE_PREFIX, type Replies } from "./messages.ts";
import type { NodeBinary } from "./node-binary.ts";

/** Releases up to 1.2.0 do not report their level, but each has its own protocol. 1.0.0 has none. */
const LEVEL_BY_PROTOCOL: Readonly<Record<number, number>> = { 0: 7, 2: 8, 3: 9 };
const PROBE_MILLIS = 30_000;

export const reportedLevel = ({ featureLevel, protocol = 0 }: Replies["ready"]): number =>
  featureLevel ?? LEVEL_BY_PROTOCOL[protocol] ?? 0;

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

export function requireLevel(supported: number | null, clusterLevel: number): void {
  if (supported === null || supported >= clusterLevel) return;
  throw nlFailure(
    "wrong_state",
    `the binary supports feature level ${supported}, but the cluster is at ${clusterLevel}`,
    "use a newer nl; a cluster cannot go back after its level has risen (nl help upgrades)",
  );
}
