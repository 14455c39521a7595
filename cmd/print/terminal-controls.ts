import { escapeControls } from "../../engine/lib/text/clean-text.ts";

/** nl's own escape sequences. They are bytes, because `World` escapes controls in strings. */

export const CLEAR_LINE = Buffer.from("\r\u001b[K");
export const CLEAR_SCREEN = Buffer.from("\u001b[H\u001b[2J");

/** In one write, so that the terminal does not flicker. */
export const afterControl = (control: Buffer, text: string): Buffer =>
  Buffer.concat([control, Buffer.from(escapeControls(text))]);
