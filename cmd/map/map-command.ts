import { codeArguments } from "../../engine/model/job-fields/code-readers.ts";
import {
  formatPlaceholder,
  itemVariables,
  withItem,
} from "../../engine/model/job-fields/item-placeholders.ts";
import {
  hasLayout,
  type ItemLayout,
  itemWidth,
  quoteWord,
} from "../../engine/model/job-fields/item-values.ts";
import type { ArraySpec } from "../../engine/model/job-spec.ts";
import { literalCommand, nameOfProgram } from "../../engine/model/jobs/default-name.ts";
import { ITEM_SCRIPT } from "../../engine/model/jobs/script-file.ts";
import { ItemScript } from "./item-script.ts";
import type { MapInput } from "./map-input.ts";
import type { WrittenPlaceholders } from "./written-placeholders.ts";

/** The command of the array, and how it receives its item. */
export type MapCommand = {
  readonly name: string;
  readonly words: readonly string[];
  readonly array: Pick<ArraySpec, "placeholders" | "columns" | "batch">;
  /** What one element runs, as a line for a shell. */
  readonly preview: (item: string, index: number) => string;
};

type Options = {
  readonly layout: ItemLayout;
  readonly placeholders: WrittenPlaceholders;
  readonly isUnsafe: boolean;
};

const ITEM_AS_SCRIPT: MapCommand = {
  name: "sh",
  words: ["sh", "-ec", ITEM_SCRIPT],
  // It has none, but this marks the array as a map for the scheduler.
  array: { placeholders: true },
  preview: (item) => item,
};

export function mapCommand({ words, isScript }: MapInput, options: Options): MapCommand {
  if (words.length === 0) return ITEM_AS_SCRIPT;
  return isScript ? scriptCommand(words.join(" "), options) : programCommand(words, options);
}

function scriptCommand(source: string, { layout: given, ...options }: Options): MapCommand {
  const script = new ItemScript(source, { ...options, width: itemWidth(given) });
  // Only an array with a layout has the variables.
  const layout = hasLayout(given) ? given : { columns: 1 };
  return {
    name: nameOfProgram(source),
    words: [...script.shell, "-ec", script.text],
    array: layout,
    preview: (item, index) => script.preview({ item, index, layout }),
  };
}

function programCommand(written: readonly string[], { layout, placeholders }: Options): MapCommand {
  const code = new Set(codeArguments(written).map(({ index }) => index));
  const words = written.map((word, at) =>
    placeholders.replace(word, code.has(at) ? "code" : "argument", ({ column, form }) =>
      formatPlaceholder({ column: hasLayout(layout) ? column : 0, form }),
    ),
  );
  if (placeholders.count === 0) words.push("{}");
  const readsItem = words.some((word) => word.includes("NL_ARRAY_ITEM"));
  const preview = (item: string, index: number): string => {
    const element = { item, index, layout };
    const variables = {
      ...(readsItem && { NL_ARRAY_ITEM: item }),
      ...itemVariables(words, element),
    };
    const assignments = Object.entries(variables).map(
      ([name, text]) => `${name}=${quoteWord(text)}`,
    );
    return [...assignments, ...withItem(words, element).map(quoteWord)].join(" ");
  };
  const name = nameOfProgram(written[0] ?? "");
  return { name, words: literalCommand(words), array: { ...layout, placeholders: true }, preview };
}
