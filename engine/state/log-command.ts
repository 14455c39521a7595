import type * as wire from "../../proto/gen/nl/v1/command.ts";
import type { Brand } from "../lib/brand.ts";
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
  /** Set by the command table from the key of the row, which must be `Case`. */
  readonly wireCase?: Case;
  /**
   * The feature level that introduced the command. Proposers must check it (`needsLevel` in the
   * API), because a node that does not know a committed command stops applying.
   */
  readonly level: number;
  /** One line for `nl cluster log` and the audit log. */
  readonly describe: (body: Body) => string;
  /** Must be deterministic. Its behavior at a released feature level is frozen. */
  readonly apply: (applying: Applying, body: Body) => Outcome | readonly Outcome[];
} & Encoding<Body, WireMessage<Case>> &
  Decoding<Body, WireMessage<Case>>;

/** `encode` may be omitted if the body has the message's fields: protobuf ignores the extra `kind`. */
type Encoding<Body, Message> = OptionalIf<
  [Plain<Body>] extends [Message] ? true : false,
  { readonly encode: (body: Body) => Frozen<Message> }
>;

/**
 * `decode` throws on a value that this version does not know. It may be omitted if every message
 * is a valid body, so not if the body has an enum.
 */
type Decoding<Body, Message> = OptionalIf<
  [Message] extends [Omit<Plain<Body>, "kind">] ? true : false,
  { readonly decode: (message: Message) => Body }
>;

type OptionalIf<Condition, T> = Condition extends true ? Partial<T> : T;

/** A type as protobuf would declare it: without brands, and with mutable lists. */
type Plain<T> =
  T extends Brand<string, string>
    ? string
    : T extends Brand<number, string>
      ? number
      : T extends Uint8Array
        ? T
        : { -readonly [Key in keyof T]: Plain<T[Key]> };

/** Protobuf only reads a message, so `encode` need not copy its lists. */
type Frozen<T> = T extends Uint8Array ? T : { readonly [Key in keyof T]: Frozen<T[Key]> };

const LISTED_MAX = 3;

/** For `describe`: "a, b, c and 2 more". */
export function summarize<T>(items: readonly T[], nameOf: (item: T) => string): string {
  const rest = items.length - LISTED_MAX;
  const listed = items.slice(0, LISTED_MAX).map(nameOf).join(", ");
  return rest > 0 ? `${listed} and ${rest} more` : listed;
}
