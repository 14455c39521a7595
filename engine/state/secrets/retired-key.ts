import { CALLER_ENV_LEVEL } from "../../model/feature-level.ts";
import type { LogCommand } from "../log-command.ts";
import { type RecordOf, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/**
 * The key of an earlier CA, encrypted with that of the present one. The environments of stored jobs
 * still need it, because a job's spec is never encrypted again (ADR-0192).
 */
type RetiredKey = RecordOf<typeof FIELDS>;

const FIELDS = {
  /** The fingerprint of the earlier CA's key. */
  id: text(),
  sealed: text(),
  sealedBy: word(),
};

export const RETIRED_KEY = recordKind<RetiredKey>({
  name: "retired-key",
  number: 225,
  level: CALLER_ENV_LEVEL,
  deletion: "by-command",
  isRestored: true,
  fields: FIELDS,
});

export const RETIRE_KEY: LogCommand<{ readonly kind: "retire-key" } & RetiredKey, "retireKey"> = {
  kind: "retire-key",
  level: CALLER_ENV_LEVEL,
  describe: () => "re-encrypt the key of an earlier CA",
  apply: (applying, { id, sealed, sealedBy }) => {
    applying.put(RETIRED_KEY, { id, sealed, sealedBy });
    return applying.done();
  },
};
