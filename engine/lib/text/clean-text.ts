/**
 * Makes text from outside (names, commands, errors, output) safe to print: control characters,
 * escape sequences and direction overrides become visible symbols, so that they cannot move the
 * cursor, write the clipboard or pose as something else. Used at every sink.
 */
export function cleanText(text: string): string {
  return text.replace(UNSAFE, visible);
}

/** As `cleanText`, and on one line. */
export const cleanLine = (text: string): string => cleanText(onOneLine(text));

/** As `cleanLine`, but keeps the invisible characters that are part of words, such as joiners. */
export const lineWithoutControls = (text: string): string =>
  onOneLine(text).replace(CONTROLS, visible);

const onOneLine = (text: string): string =>
  text.replace(/\s+/g, (space) => (/[\r\n]/.test(space) ? " " : space));

// Controls except tab and newline, format characters (bidirectional, zero-width), line and
// paragraph separators, lone surrogates.
const UNSAFE = /[^\P{Cc}\t\n]|[\p{Cf}\p{Zl}\p{Zp}\p{Cs}]/gu;

function visible(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  if (code < 0x20) return String.fromCodePoint(0x2400 + code);
  if (code === 0x7f) return "␡";
  return "�";
}

// Controls except tab and newline, direction overrides, line and paragraph separators. Joiners stay:
// they are part of emoji and of ordinary words in some scripts.
const CONTROLS = /[^\P{Cc}\t\n]|[\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

/**
 * Writes the characters that can drive a terminal as `\uXXXX`. Unlike `cleanText` it loses nothing:
 * inside a JSON string, or a double-quoted YAML string, the escape means the same character.
 */
export const escapeControls = (text: string): string =>
  text.replace(CONTROLS, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`);

/** At most `lengthMax` UTF-16 code units, ending in `…` if cut. It never splits a surrogate pair. */
export const clip = (text: string, lengthMax: number): string =>
  text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1).replace(/\p{Cs}$/u, "")}…`;
