import { cleanLine, lineWithoutControls } from "../../engine/lib/text/clean-text.ts";

/** Text from outside, for a table or a message. In a pipe, words stay as they are, so `grep` finds them. */
export const displayLine = (text: string, isTerminal: boolean): string =>
  isTerminal ? cleanLine(text) : lineWithoutControls(text);

/** An item or a name that another program may read: unchanged, except on a terminal. */
export const nameBytes = (name: string, end: string, isTerminal: boolean): Buffer =>
  Buffer.from(`${isTerminal ? cleanLine(name) : name}${end}`);
