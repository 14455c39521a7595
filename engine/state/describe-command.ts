import type { Command } from "./command.ts";
import { declarationOf } from "./command-table.ts";

/** A one-line summary of an entry. The caller must sanitize it before printing. */
export function describeCommand({ body }: Command): {
  readonly kind: string;
  readonly line: string;
} {
  return { kind: body.kind, line: declarationOf(body).describe(body) };
}
