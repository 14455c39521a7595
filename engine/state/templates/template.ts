import type { UnixMillis } from "../../model/ids.ts";
import { number, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** A job file with parameters. What it says is for `engine/documents` to read: here it is text. */
export type TemplateRecord = {
  /** Its name; of a former version `NAME@VERSION`. */
  readonly id: string;
  /** From 1; a change makes the next one. */
  readonly version: number;
  /** JSON. */
  readonly definition: string;
  readonly updatedAt: UnixMillis;
  /** Who wrote this version. */
  readonly principal: string;
};

export const TEMPLATE = recordKind<TemplateRecord>({
  name: "template",
  number: 31,
  level: 3,
  goes: "by-command",
  isRestored: true,
  fields: {
    id: text(),
    version: number(),
    definition: text(),
    updatedAt: number(),
    principal: word(),
  },
});

export const versionId = (name: string, version: number): string => `${name}@${version}`;
