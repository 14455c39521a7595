import { assert } from "../../../../engine/lib/assert.ts";
import { OLDEST_LEVEL } from "../../../../engine/model/feature-level.ts";
import type { Applied } from "../../../../engine/replica/replica.ts";
import { encodeCommand } from "../../../../engine/state/command-codec.ts";
import { type FrozenState, frozenMachine } from "../../../../engine/state/frozen/frozen-machine.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "1.6.0 reaches the same state until the level rises above its own";

/** A cluster that holds its level must be able to return to the last release, at any entry. */
export function sameAsRelease(bootstrap: Uint8Array): Checker {
  const loaded = frozenMachine().decodeState(bootstrap);
  assert(loaded.ok, "the bootstrap snapshot opens");
  const released = loaded.value;
  return {
    name: NAME,
    onCommands: (entries, view) => {
      if (view.featureLevel > OLDEST_LEVEL || view.appliedIndex <= released.appliedIndex) return;
      for (const entry of entries) if (entry.index > released.appliedIndex) apply(released, entry);
      // Below that level, a view has only nodes and credentials.
      if (view.featureLevel < OLDEST_LEVEL) return;
      must(view.stateHash() === released.stateHash(), NAME, () => {
        const kinds = entries.map(({ command }) => command?.body.kind);
        return `the states differ at index ${view.appliedIndex}, after ${kinds}`;
      });
    },
  };
}

function apply(released: FrozenState, { index, command }: Applied): void {
  if (command?.body.kind === "force-feature-level" && released.featureLevel < OLDEST_LEVEL) {
    frozenMachine().forceFeatureLevel(released, index, command);
    return;
  }
  const kind = command === null ? "noop" : "normal";
  const data = command === null ? new Uint8Array() : encodeCommand(command);
  const applied = frozenMachine().apply(released, { index, kind, data });
  must(applied.ok, NAME, () => `it stops at entry ${index}, ${command?.body.kind}`);
}
