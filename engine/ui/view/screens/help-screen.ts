import { fit } from "../format.ts";
import { BINDINGS, keyName, OPERATIONS } from "../keymap.ts";
import { bold, type Line, plainLine, span } from "../line.ts";
import type { UiState } from "../ui-state.ts";

/** Lists a view's key bindings in two columns. */
export function helpScreen({ view, isReadOnly }: UiState): readonly Line[] {
  const words = BINDINGS.filter(
    ({ views, action }) => views.includes(view) && !(isReadOnly && action in OPERATIONS),
  ).map(({ keys, label }) => `${fit(keys.map(keyName).join(" "), 14)}${fit(label, 20)}`);
  const half = Math.ceil(words.length / 2);
  const rows = words
    .slice(0, half)
    .map((left, at) => plainLine(`  ${left}  ${words[at + half] ?? ""}`));
  return [
    [bold(`  Keyboard shortcuts: ${view}`), span("   Press any key to close", "muted")],
    ...rows,
  ];
}
