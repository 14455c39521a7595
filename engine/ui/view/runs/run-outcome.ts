import { cleanLine } from "../../../lib/clean-text.ts";
import { isAboutKilled } from "../../../model/notes/run-remarks.ts";

type RemarkText = { readonly kind: string; readonly message: string; readonly remedy: string };

/** What qualifies the state `completed`, under the names that it has in gRPC and in JSON. */
export type Qualified = {
  readonly empty?: boolean | undefined;
  readonly isEmpty?: boolean | undefined;
  readonly cursorHeld?: boolean | undefined;
  readonly isCursorHeld?: boolean | undefined;
  readonly remarks?: readonly RemarkText[] | { readonly items: readonly RemarkText[] } | undefined;
};

/** The word that lists show in place of `completed` or `repaired`, if any. */
export function qualifier(run: Qualified): "empty" | "held" | undefined {
  if (run.empty || run.isEmpty) return "empty";
  return isHeld(run) ? "held" : undefined;
}

/** `cursor held: load was left out, because fetch had no items`, and any further remarks. */
export const remarkMessages = (run: Qualified): readonly string[] =>
  remarksOf(run).map(({ message }) => message);

/** Like `remarkMessages`, each with its remedy. */
export const remarkSentences = (run: Qualified): readonly string[] =>
  remarksOf(run).map(({ message, remedy }) => (remedy === "" ? message : `${message}; ${remedy}`));

export const hasKilledProcesses = (run: Qualified): boolean => remarksOf(run).some(isAboutKilled);

function remarksOf(run: Qualified): readonly RemarkText[] {
  const { remarks = [] } = run;
  return ("items" in remarks ? remarks.items : remarks).map(({ kind, message, remedy }, i) => ({
    kind,
    message: cleanLine(i === 0 && isHeld(run) ? `cursor held: ${message}` : message),
    remedy: cleanLine(remedy),
  }));
}

const isHeld = ({ cursorHeld, isCursorHeld }: Qualified): boolean =>
  (cursorHeld ?? isCursorHeld) === true;
