import { shellWord } from "../../lib/text/shell-word.ts";

/** A flag of `nl agent` without its dashes, and one value of it. */
export type SettingValue = { readonly name: string; readonly value: string };

/**
 * A remedy that changes a node's settings. It travels as fields, because the command depends on how
 * the node was started, which only the client knows.
 */
export type NodeChange = {
  /** Empty if any node will do. */
  readonly nodeId: string;
  readonly settings: readonly SettingValue[];
  /** Alternatives, conditions and earlier steps. The command continues this text. */
  readonly preface: string;
};

/** The settings as flags of `nl agent` or `nl cluster add`. */
export const settingFlags = (settings: readonly SettingValue[]): string =>
  [...new Set(settings.map(({ name, value }) => `--${name} ${shellWord(value)}`))].join(" ");

/** The remedy as a sentence. */
export function remedyText({ nodeId, settings, preface }: NodeChange): string {
  const restart = nodeId === "" ? "" : `restart ${nodeId} with `;
  return `${preface}${restart}nl agent ${settingFlags(settings)}`;
}

/** A copy with the mutable list that a protobuf message has. */
export const changeMessage = (
  change: NodeChange | undefined,
): (NodeChange & { settings: SettingValue[] }) | undefined =>
  change && { ...change, settings: [...change.settings] };
