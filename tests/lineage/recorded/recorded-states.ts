import { readFileSync } from "node:fs";
import { join } from "node:path";
import { assert } from "../../../engine/lib/assert.ts";
import type { ClusterState } from "../../../engine/state/create-state.ts";
import { decodeState } from "../../../engine/state/snapshot/state-loader.ts";

/** Snapshots that 1.6.0 took of histories at older levels, in base64. They are never recorded again. */
const SNAPSHOTS: Readonly<Record<string, string>> = JSON.parse(
  Buffer.from(Bun.gunzipSync(readFileSync(join(import.meta.dir, "states.json.gz")))).toString(),
);

export const recordedNames = (level: number): string[] =>
  Object.keys(SNAPSHOTS).filter((name) => name.startsWith(`level ${level}: `));

export function recordedState(name: string): ClusterState {
  const state = decodeState(Uint8Array.fromBase64(SNAPSHOTS[name] ?? ""));
  assert(state.ok, "a recorded snapshot loads");
  return state.value;
}
