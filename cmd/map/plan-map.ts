import {
  checkError,
  errorsAmong,
  type FailedCheck,
  warningTexts,
} from "../../engine/documents/checks.ts";
import { plainSpec } from "../../engine/documents/jobs/plain-spec.ts";
import { specError } from "../../engine/documents/jobs/spec-error.ts";
import { itemSizeError, itemValuesError } from "../../engine/model/job-fields/item-rules.ts";
import { hasLayout, splitValues } from "../../engine/model/job-fields/item-values.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { type SpecArgs, specFlags } from "../jobs/submit/spec-flags.ts";
import { rejection } from "../jobs/submit/spec-values.ts";
import { createItemList } from "../uploads/item-list.ts";
import type { StoredItems, Uploads } from "../uploads/uploads.ts";
import { type Columns, type ItemTable, plainColumns, readItemTable } from "./item-table.ts";
import { type MapCommand, mapCommand } from "./map-command.ts";
import { hasColumns, parseMapInput } from "./map-input.ts";
import { WrittenPlaceholders } from "./written-placeholders.ts";

export type MapPlan = {
  readonly spec: JobSpec;
  readonly items: readonly string[];
  readonly command: MapCommand;
};

/** While an item's length times that of the command is below this, no argument can be too long. */
const SAFE_LENGTH_PRODUCT = 48 * 1024;

/** Reads the items, checks each with the command, and prints the warnings. Null without items. */
export async function planMap(
  args: SpecArgs,
  world: World,
  uploads: Pick<Uploads, "storeItems">,
): Promise<MapPlan | null> {
  const input = parseMapInput(args);
  if (input.lists.length === 0 && world.inIsTerminal) {
    throw new UsageError("no items specified", "pipe them in, or list them after :::");
  }
  const withFlags = specFlags(args, world, "all");
  const isUnsafe = args["unsafe-placeholders"] === true;
  const build = (columns: Columns, stored: StoredItems) => {
    const placeholders = new WrittenPlaceholders(columns);
    const command = mapCommand(input, { layout: columns.layout, placeholders, isUnsafe });
    const array = { ...stored, only: [], maxParallel: 0, ...command.array };
    const spec = withFlags({ ...plainSpec(command.words), name: command.name, array });
    return { command, spec, placeholders };
  };
  // Errors in the command line are reported before a slow input has ended.
  if (!hasColumns(input)) build(plainColumns(input), { count: 1, items: ["x"] });
  const table = await readItemTable(input, () => world.input());
  const items = input.words.length === 0 ? scripts(table) : table.items;
  if (items.length === 0) return null;
  const { command, spec, placeholders } = build(table, uploads.storeItems(createItemList(items)));
  checkItems(spec, items);
  for (const [field, text] of otherFields(spec)) placeholders.checkField(field, text);
  reportChecks(placeholders.checks, args.accept ?? null, world);
  return { spec, items, command };
}

/** `nl validate --lint` cannot read a command line, so the guesses are printed here. */
function reportChecks(checks: readonly FailedCheck[], accept: string | null, world: World): void {
  const [error] = errorsAmong(checks, accept);
  if (error !== undefined) throw new NlFailure(checkError(error));
  for (const text of warningTexts(checks, { accept, isLint: true }))
    world.err(`warning: ${text}\n`);
}

const scripts = ({ items, layout }: ItemTable): readonly string[] =>
  items.map((item) => splitValues(item, layout).join(" "));

/** The cluster does not see the items of a long list until their elements start. */
function checkItems(spec: JobSpec, items: readonly string[]): void {
  const commandLength = spec.command.join(" ").length;
  // As in released versions, a single value that is too long fails only its own element.
  const checksSize = hasLayout(spec.array ?? {});
  for (const [index, item] of items.entries()) {
    const mayBeLong = checksSize && item.length * commandLength >= SAFE_LENGTH_PRODUCT;
    const error =
      itemValuesError(spec, item, index) ?? (mayBeLong ? itemSizeError(spec, item, index) : null);
    if (error !== null) throw rejection(specError("command", error.message, error.hint));
  }
}

type Field = readonly [name: string, text: string];

const otherFields = (spec: JobSpec): readonly Field[] => [
  ...Object.entries(spec.env).map(([name, text]): Field => [`the variable ${name}`, text]),
  ...Object.entries(spec.labels).map(([name, text]): Field => [`the label ${name}`, text]),
  ...spec.artifacts.map((text): Field => ["--artifact", text]),
  ...spec.volumes.map(({ source, target }): Field => ["--volume", `${source}:${target}`]),
  ["--name", spec.name],
  ["--workdir", spec.workdir],
  ["--concurrency", spec.concurrency?.key ?? ""],
];
