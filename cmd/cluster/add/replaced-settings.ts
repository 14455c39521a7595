import type { FlagValue } from "../../cli/args.ts";
import type { NodeFlags } from "./messages.ts";

/** One sentence for each saved flag whose value `next` changes or removes. */
export function replacedSettings(saved: NodeFlags, next: NodeFlags): readonly string[] {
  return Object.entries(saved).flatMap(([name, before]) => {
    const after = next[name];
    if (Bun.deepEquals(before, after)) return [];
    const old = `the saved ${flagText(name, before)}`;
    return after === undefined ? `removes ${old}` : `replaces ${old} with ${flagText(name, after)}`;
  });
}

/** Names the saved flags that apply although they were not given. Empty if there are none. */
export function keptSettings(saved: NodeFlags, given: NodeFlags): string {
  // A join sets the roles anew.
  const kept = Object.entries(saved).filter(([name]) => name !== "roles" && !(name in given));
  if (kept.length === 0) return "";
  const flags = kept.map(([name, value]) => flagText(name, value)).join(" ");
  return `it keeps the flags of the former node: ${flags}; to remove one, repeat the command with --FLAG=`;
}

function flagText(name: string, value: FlagValue): string {
  if (typeof value === "boolean") return value ? `--${name}` : `--no-${name}`;
  return [value]
    .flat()
    .map((one) => `--${name} ${one}`)
    .join(" ");
}
