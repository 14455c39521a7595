import { RECEIVERS_LEVEL } from "../../model/feature-level.ts";
import type { Index } from "../../model/ids.ts";
import type { Notify } from "../../model/job-spec.ts";
import type { DefaultReceiver } from "../../model/notifications/receiver.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { group, list, number, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

type DefaultReceivers = RecordOf<typeof FIELDS>;

const FIELDS = {
  /** The owner's principal. */
  id: text(),
  receivers: list(
    group<DefaultReceiver>({ to: text(), format: word(), secret: text(), output: number() }),
  ),
  /** When the owner's access to their secrets was checked. */
  setIndex: number<Index>(),
};

/** For those jobs of an owner's schedules that name no receiver of failures. */
export const DEFAULT_RECEIVERS = recordKind<DefaultReceivers>({
  name: "default-receivers",
  number: 210,
  level: RECEIVERS_LEVEL,
  deletion: "by-command",
  isRestored: true,
  fields: FIELDS,
});

export const targetOf = ({ to, format, secret, output }: DefaultReceiver): Notify => ({
  to,
  when: "failure",
  secret,
  format: format || undefined,
  output: output || undefined,
});
