import type { Values } from "../model/job-fields/field.ts";
import type { AnyColumn, JsonOf, MessageOf, Rules, Shape } from "./record-table.ts";

type Convert = (value: unknown) => unknown;

/**
 * The function from a message to its record. It reads the table once, not for each row of a list.
 * It does so at the first call, because a command imports many records that it does not print.
 */
export function builderOf<Table extends AnyColumn>(
  table: Table,
): (message: MessageOf<Table>) => JsonOf<Table> {
  let build: Convert | undefined;
  return (message) => {
    build ??= columnBuilder(table.rules) ?? same;
    return build(message);
  };
}

const same: Convert = (value) => value;

/** Null if the value is printed as it is. */
function columnBuilder({ shape, toJson, absent }: Rules): Convert | null {
  const build = shapeBuilder(shape);
  if (toJson === undefined && absent === undefined) return build;
  const { json, includesZero = false } = absent ?? {};
  return (wire) => {
    const value = toJson === undefined || wire === undefined ? wire : toJson(wire as never);
    if (includesZero ? !value : value === undefined) return json;
    return build === null ? value : build(value);
  };
}

function shapeBuilder(shape: Shape): Convert | null {
  if (shape.kind === "time") return (millis) => new Date(millis as number).toISOString();
  if (shape.kind === "list") {
    const build = columnBuilder(shape.item);
    return build && ((items) => (items as readonly unknown[]).map(build));
  }
  if (shape.kind !== "record") return null;
  const fields = Object.entries(shape.columns).map(([key, { rules }]) => {
    const { source = key } = rules;
    return { key, source, build: columnBuilder(rules) };
  });
  return (message) => {
    const record: Record<string, unknown> = {};
    for (const { key, source, build } of fields) {
      const wire = source === null ? message : (message as Values)[source];
      const value = build === null ? wire : build(wire);
      if (value !== undefined) record[key] = value;
    }
    return record;
  };
}
