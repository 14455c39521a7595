import type { UnixMillis } from "../../model/ids.ts";
import { number, type RecordOf, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";
import { OWNER_FIELD, type Shared } from "../stored-owner.ts";
import { PROJECT_FIELD } from "../stored-project.ts";

/** A job file with parameters, stored as text. `engine/documents` parses it. */
export type TemplateRecord = Shared & RecordOf<typeof FIELDS>;

const FIELDS = {
  /** The name, or `NAME@VERSION` for a previous version. */
  id: text(),
  /** Starts at 1 and increases with every change. */
  version: number(),
  /** JSON. */
  definition: text(),
  updatedAt: number<UnixMillis>(),
  principal: word(),
  project: PROJECT_FIELD,
  owner: OWNER_FIELD,
};

export const TEMPLATE = recordKind<TemplateRecord>({
  name: "template",
  number: 31,
  level: 3,
  deletion: "by-command",
  isRestored: true,
  fields: FIELDS,
});

export const versionId = (name: string, version: number): string => `${name}@${version}`;
