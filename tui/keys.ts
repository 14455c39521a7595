import type { Key } from "ink";

const NAMED = [
  ["upArrow", "up"],
  ["downArrow", "down"],
  ["leftArrow", "left"],
  ["rightArrow", "right"],
  ["pageUp", "pageup"],
  ["pageDown", "pagedown"],
  ["home", "home"],
  ["end", "end"],
  ["return", "return"],
  ["escape", "escape"],
  ["tab", "tab"],
  ["backspace", "backspace"],
  ["delete", "backspace"],
] as const satisfies readonly (readonly [keyof Key, string])[];

const DELETE = "\u007f";

/** Ink names these keys only when they arrive alone. During fast typing they arrive as characters. */
const CONTROLS: Readonly<Record<string, string>> = {
  "\r": "return",
  "\n": "return",
  "\t": "tab",
  "\b": "backspace",
  [DELETE]: "backspace",
};

/** A mouse report that reaches Ink as text is no key; `mouse.ts` reads those. */
const MOUSE = /\[<\d+;\d+;\d+[Mm]|\[M.../;

/** Translates Ink's input into keymap names. Returns several if keys arrived together. */
export function keyNames(input: string, key: Key): readonly string[] {
  const named = NAMED.find(([field]) => key[field]);
  if (named !== undefined) return [named[1]];
  if (MOUSE.test(input)) return [];
  if (key.ctrl) return input.length === 1 ? [`ctrl-${input}`] : [];
  if (key.meta) return [];
  return [...input].flatMap((character) => CONTROLS[character] ?? characterKeyNames(character));
}

/** Ctrl-A to Ctrl-Z are the codes 1 to 26. Other control characters are not keys. */
function characterKeyNames(character: string): readonly string[] {
  if (character >= " ") return [character];
  const letter = "abcdefghijklmnopqrstuvwxyz"[character.charCodeAt(0) - 1];
  return letter === undefined ? [] : [`ctrl-${letter}`];
}
