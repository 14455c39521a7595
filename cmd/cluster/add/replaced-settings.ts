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

function flagText(name: string, value: FlagValue): string {
  if (typeof value === "boolean") return value ? `--${name}` : `--no-${name}`;
  return [value]
    .flat()
    .map((one) => `--${name} ${one}`)
    .join(" ");
}
