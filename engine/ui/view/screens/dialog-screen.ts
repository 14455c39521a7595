import { fit } from "../format.ts";
import { bold, EMPTY_LINE, type Line, span } from "../line.ts";
import type { Dialog } from "../ui-state.ts";

const WIDTH = 58;

/** A dialog centred in the body: consequences first, the equivalent command last. */
export function dialogScreen(dialog: Dialog, columns: number, rows: number): readonly Line[] {
  const inner = WIDTH - 4;
  const box: Line[] = [
    [span(`┌${"─".repeat(WIDTH - 2)}┐`)],
    boxed([bold(fit(dialog.title, inner))]),
    boxed([span(" ".repeat(inner))]),
    ...dialog.facts.map((fact) => boxed([span(fit(fact, inner))])),
    boxed([span(" ".repeat(inner))]),
    boxed([span(fit(`$ ${dialog.cli}`, inner), "muted")]),
    boxed([span(" ".repeat(inner))]),
    boxed(buttons(dialog, inner)),
    [span(`└${"─".repeat(WIDTH - 2)}┘`)],
  ];
  const left = " ".repeat(Math.max(0, Math.floor((columns - WIDTH) / 2)));
  const above = Math.max(0, Math.floor((rows - box.length) / 2));
  return [
    ...Array.from({ length: above }, () => EMPTY_LINE),
    ...box.map((line): Line => [span(left), ...line]),
  ];
}

const boxed = (line: Line): Line => [span("│ "), ...line, span(" │")];

/** The buttons are No and Yes: "Cancel" would be ambiguous in a dialog that cancels jobs. */
function buttons({ focus }: Dialog, inner: number): Line {
  const no = { ...span("[ No ]"), inverse: focus === "no" };
  const yes = { ...span("[ Yes ]"), inverse: focus === "yes" };
  const blank = inner - no.text.length - yes.text.length - 2;
  return [span(" ".repeat(Math.max(0, blank))), no, span("  "), yes];
}
