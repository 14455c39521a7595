import { passwordsIn } from "./passwords-in.ts";

/** A shorter value would match too much other text. */
export const MASKED_BYTES_MIN = 8;

export const MASK = "***";

/**
 * The texts that reveal a value, with one character for each byte: the value, its passwords and
 * each of their lines, also as JSON and `set -x` quote them.
 */
export function secretSpellings(value: Uint8Array): readonly string[] {
  const whole = Buffer.from(value).toString("latin1");
  const passwords = passwordsIn(Buffer.from(value).toString());
  const parts = [whole, ...passwords.map((one) => Buffer.from(one).toString("latin1"))]
    .flatMap((part) => [part, ...part.split(/[\r\n]/)])
    .map((part) => part.replace(/^[ \t\r\n]+|(?<![ \t\r\n])[ \t\r\n]+$/g, ""))
    .filter(isLong);
  const plain = new Set(parts.length > 0 ? parts : [whole].filter(isLong));
  const texts = [...plain].map((part) => Buffer.from(part, "latin1").toString());
  const quoted = texts.flatMap(quotedForms).map((text) => Buffer.from(text).toString("latin1"));
  return [...new Set([...plain, ...quoted])];
}

const isLong = (text: string): boolean => text.length >= MASKED_BYTES_MIN;

/** As the JSON of JavaScript, Python, PHP and Go has a text, and the trace of bash and BusyBox. */
export function quotedForms(text: string): readonly string[] {
  const json = JSON.stringify(text).slice(1, -1);
  const ascii = json.replace(/[\u0080-\uffff]/g, escaped);
  return [
    ...[json, ascii, ascii.replaceAll("/", "\\/"), json.replace(/[<>&]/g, escaped)],
    ...[text.replaceAll("'", "'\\''"), text.replaceAll("'", `'"'"'`)],
  ];
}

const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
