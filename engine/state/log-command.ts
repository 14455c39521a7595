import type * as wire from "../../proto/gen/nl/v1/command.ts";
import type { Applying } from "./applying.ts";
import type { Outcome } from "./command.ts";

type WireKind = NonNullable<wire.Command["kind"]>;

/** A case of the `kind` oneof in `command.proto`. */
export type WireCase = WireKind["$case"];

/** The protobuf message of a case. Only `encode`, `decode` and their helpers use it. */
export type WireMessage<Case extends WireCase> = Extract<WireKind, { $case: Case }>["value"];

/** The declaration of one log command. `command-table.ts` lists them all. */
export type LogCommand<Body extends { readonly kind: string }, Case extends WireCase> = {
  readonly kind: Body["kind"];
  readonly wireCase: Case;
  /**
   * The feature level that introduced the command. Proposers must check it (`needsLevel` in the
   * API), because a node that does not know a committed command stops applying.
   */
  readonly level: number;
  /** May return the body itself if the fields match: protobuf ignores the extra `kind`. */
  readonly encode: (body: Body) => WireMessage<Case>;
  /** Throws on a value that this version does not know. */
  readonly decode: (message: WireMessage<Case>) => Body;
  /** One line for `nl cluster log` and the audit log. */
  readonly describe: (body: Body) => string;
  /** Must be deterministic. Its behavior at a released feature level is frozen. */
  readonly apply: (applying: Applying, body: Body) => Outcome | readonly Outcome[];
};

const LISTED_MAX = 3;

/** For `describe`: "a, b, c and 2 more". */
export function summarize<T>(items: readonly T[], nameOf: (item: T) => string): string {
  const rest = items.length - LISTED_MAX;
  const listed = items.slice(0, LISTED_MAX).map(nameOf).join(", ");
  return rest > 0 ? `${listed} and ${rest} more` : listed;
}
