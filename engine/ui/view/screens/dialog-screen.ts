import { fit } from "../format.ts";
import { bold, EMPTY_LINE, type Line, span } from "../line.ts";
import { type Dialog, DRAIN_FIELDS } from "../ui-state.ts";

const WIDTH = 58;
const LABEL_WIDTH = 10;

/** A dialog centred in the body: consequences first, the equivalent command last. */
export function dialogScreen(dialog: Dialog, columns: number, rows: number): readonly Line[] {
  const inner = WIDTH - 4;
  const all: Line[] = [
    [span(`┌${"─".repeat(WIDTH - 2)}┐`)],
    boxed([bold(fit(dialog.title, inner))]),
    boxed([span(" ".repeat(inner))]),
    ...fieldLines(dialog, inner).map(boxed),
    ...dialog.facts.map((fact) => boxed([span(fit(fact, inner))])),
    // A warning has its cause after the colon, on a line of its own.
    ...(dialog.warnings ?? [])
      .flatMap((warning) =>
        warning.length > inner ? warning.replace(": ", ":\n").split("\n") : warning,
      )
      .map((line) => boxed([span(fit(line, inner), "warn")])),
    boxed([span(" ".repeat(inner))]),
    boxed([span(fit(`$ ${dialog.cli}`, inner), "muted")]),
    boxed([span(" ".repeat(inner))]),
    boxed(buttons(dialog, inner)),
    [span(`└${"─".repeat(WIDTH - 2)}┘`)],
  ];
  // A small terminal loses the blank lines first, so that the buttons stay visible.
  const box =
    all.length > rows ? all.filter((line) => line[1]?.text.trim() !== "" || line.length > 3) : all;
  const left = " ".repeat(Math.max(0, Math.floor((columns - WIDTH) / 2)));
  const above = Math.max(0, Math.floor((rows - box.length) / 2));
  return [
    ...Array.from({ length: above }, () => EMPTY_LINE),
    ...box.map((line): Line => [span(left), ...line]),
  ];
}

const PLACEHOLDERS = {
  nodes: "",
  deadline: "optional: a duration such as 30m, or none",
  reason: "optional",
};

function fieldLines({ fields, focus }: Dialog, inner: number): readonly Line[] {
  if (fields === undefined) return [];
  const width = inner - LABEL_WIDTH;
  const lines = DRAIN_FIELDS.map((name): Line => {
    const label = { ...span(fit(name, LABEL_WIDTH - 1)), inverse: focus === name };
    const text = `${[...fields[name]].slice(1 - width).join("")}${focus === name ? "▏" : ""}`;
    const value =
      text === "" ? span(fit(PLACEHOLDERS[name], width), "muted") : bold(fit(text, width));
    return [label, span(" "), value];
  });
  return [...lines, [span(" ".repeat(inner))]];
}

const boxed = (line: Line): Line => [span("│ "), ...line, span(" │")];

/** The buttons are No and Yes: "Cancel" would be ambiguous in a dialog that cancels jobs. */
function buttons({ focus }: Dialog, inner: number): Line {
  const no = { ...span("[ No ]"), inverse: focus === "no" };
  const yes = { ...span("[ Yes ]"), inverse: focus === "yes" };
  const blank = inner - no.text.length - yes.text.length - 2;
  return [span(" ".repeat(Math.max(0, blank))), no, span("  "), yes];
}
