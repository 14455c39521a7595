/**
 * A JSON record is declared once, as a table with one column for each of its fields:
 *
 *     const APPROVAL = recordOf<Approval>()({
 *       by: text.from("decidedBy"),
 *       decidedAt: time.zeroAsNull().describe("Null until a user has decided"),
 *     });
 *
 * A table is plain data, because zod takes longer to load than `nl ps` takes to run.
 * `build-record.ts`, `record-schema.ts` and the dashboard's `record-plans.ts` derive the rest from it.
 */

export type Shape =
  | { readonly kind: "text" | "number" | "boolean" | "time" | "unknown" }
  /** These two follow from the table of job fields. */
  | { readonly kind: "spec" | "definition" }
  | { readonly kind: "choice"; readonly choices: readonly string[] }
  | { readonly kind: "list" | "mapping"; readonly item: Rules }
  | { readonly kind: "record"; readonly columns: Columns; readonly id: string | undefined };

export type Rules = {
  readonly shape: Shape;
  readonly description?: string;
  /** As in zod, the order of `describe` and `optional` decides the order of keys in OpenAPI. */
  readonly isDescribedLast?: boolean;
  /** The field of the message, if it has another name; null for the whole message. */
  readonly source?: string | null;
  readonly toJson?: (value: never) => unknown;
  /** What the JSON has if the message has no value. Undefined omits the field. */
  readonly absent?: { readonly json: unknown; readonly includesZero?: true };
};

/** `Wire` is the value in the message, and `Source` is as in `Rules`. Methods return a copy. */
export class Column<Json, Wire, Source = undefined> {
  readonly rules: Rules;
  declare readonly types: { json: Json; accepts: (wire: Wire) => void; source: Source };

  constructor(rules: Rules) {
    this.rules = rules;
  }

  describe(description: string): Column<Json, Wire, Source> {
    return new Column({ ...this.rules, description, isDescribedLast: "absent" in this.rules });
  }

  from<const Key extends string>(source: Key): Column<Json, Wire, Key> {
    return new Column({ ...this.rules, source });
  }

  optional(): Column<Json | undefined, Wire | undefined, Source> {
    return new Column({ ...this.rules, absent: { json: undefined } });
  }

  /** Also omits 0, false and the empty string. */
  omitZero(): Column<Json | undefined, Wire | undefined, Source> {
    return new Column({ ...this.rules, absent: { json: undefined, includesZero: true } });
  }

  nullable(): Column<Json | null, Wire | undefined, Source> {
    return new Column({ ...this.rules, absent: { json: null } });
  }

  /** Also prints 0 and the empty string as null. */
  zeroAsNull(): Column<Json | null, Wire | undefined, Source> {
    return new Column({ ...this.rules, absent: { json: null, includesZero: true } });
  }

  orElse(json: Json): Column<Json, Wire | undefined, Source> {
    return new Column({ ...this.rules, absent: { json } });
  }

  /** Converts a value that is present. */
  via<Value>(toJson: (value: Value) => Wire): Column<Json, Value | (Wire & undefined), Source> {
    return new Column({ ...this.rules, toJson });
  }

  /** A field that follows from the whole message. */
  computed<Message>(toJson: (message: Message) => Wire): Column<Json, Message, null> {
    return new Column({ ...this.rules, toJson, source: null });
  }
}

export type AnyColumn = {
  readonly rules: Rules;
  readonly types: { json: unknown; accepts: (wire: never) => void; source: unknown };
};

export type Columns = Readonly<Record<string, AnyColumn>>;

export type JsonOf<Table extends AnyColumn> = Table["types"]["json"];

export type MessageOf<Table extends AnyColumn> = Parameters<Table["types"]["accepts"]>[0];

type OptionalKey<All extends Columns> = {
  [Key in keyof All]: undefined extends JsonOf<All[Key]> ? Key : never;
}[keyof All];

type Flatten<T> = { [Key in keyof T]: T[Key] };

type JsonOfAll<All extends Columns> = Flatten<
  { -readonly [Key in Exclude<keyof All, OptionalKey<All>>]: JsonOf<All[Key]> } & {
    -readonly [Key in OptionalKey<All>]?: Exclude<JsonOf<All[Key]>, undefined>;
  }
>;

type SourceOf<All extends Columns, Key extends keyof All> = All[Key]["types"]["source"] extends
  | string
  | null
  ? All[Key]["types"]["source"]
  : Key;

type ValueIn<Message, Source> = Source extends keyof Message
  ? Message[Source]
  : Source extends null
    ? Message
    : unknown;

/** Each column fits its field, and each field has a column unless it is `Omitted`. */
type Fitting<Message, Omitted, All extends Columns> = {
  [Key in keyof All]: ValueIn<Message, SourceOf<All, Key>> extends MessageOf<All[Key]>
    ? unknown
    : "does not fit the message";
} & Record<
  Exclude<keyof Message, Omitted | { [Key in keyof All]: SourceOf<All, Key> }[keyof All]>,
  "needs a column"
>;

/**
 * `Omitted` names the fields of the message that only computed columns read, or none. With an `id`,
 * OpenAPI lists the record as a component.
 */
export const recordOf =
  <Message, Omitted extends keyof Message = never>() =>
  <All extends Columns>(columns: All & NoInfer<Fitting<Message, Omitted, All>>, id?: string) =>
    new Column<JsonOfAll<All>, Message>({ shape: { kind: "record", columns, id } });

export const listOf = <Json, Wire>(item: Column<Json, Wire>) =>
  new Column<Json[], readonly Wire[]>({ shape: { kind: "list", item: item.rules } });

/** The values are printed as they are. */
export const mappingOf = <Json>({ rules }: Pick<Column<Json, never>, "rules" | "types">) =>
  new Column<Record<string, Json>, Readonly<Record<string, Json>>>({
    shape: { kind: "mapping", item: rules },
  });

/** Typed as a plain string, because a newer server may send a value that this version does not know. */
export const choiceOf = (choices: readonly string[]) =>
  new Column<string, string>({ shape: { kind: "choice", choices } });

export const text = new Column<string, string>({ shape: { kind: "text" } });
export const number = new Column<number, number>({ shape: { kind: "number" } });
export const boolean = new Column<boolean, boolean>({ shape: { kind: "boolean" } });
export const unknown = new Column<unknown, unknown>({ shape: { kind: "unknown" } });
/** Milliseconds in the message, and RFC 3339 in JSON. */
export const time = new Column<string, number>({ shape: { kind: "time" } });
export const texts = listOf(text);
export const measured = number.nullable().describe("Null if it was not measured");
