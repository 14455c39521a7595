import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";
import { orNull } from "../../lib/result.ts";

/** One audit event, as plain data. */
export type AuditRecord = Readonly<Record<string, string | number>>;

/**
 * Each line has a hash of its content and of the previous line, so changing, moving or removing a
 * line is detectable. A new file starts with the last hash of the previous one.
 */
export function chainedLine(
  before: string,
  record: AuditRecord,
): { readonly hash: string; readonly line: string } {
  const text = JSON.stringify(record);
  const hash = chainHash(before, text);
  return { hash, line: `${text.slice(0, -1)},"hash":"${hash}"}` };
}

const chainHash = (before: string, text: string): string =>
  createHash("sha256").update(`${before}\n${text}`).digest("hex");

const LINE = /^(.*),"hash":"([0-9a-f]{64})"}$/;

/** Returns null if `chainedLine` did not write the line. */
export function readLine(line: string) {
  const [, head, hash] = LINE.exec(line) ?? [];
  if (head === undefined || hash === undefined) return null;
  const text = `${head}}`;
  // The caller reports the line number, whatever the error.
  return orNull(() => ({ text, hash, record: JSON.parse(text) as AuditRecord }));
}

export type ChainVerdict =
  | { readonly kind: "whole"; readonly lines: number; readonly last: string }
  | { readonly kind: "broken"; readonly line: number };

/** `before` is the last hash of the previous file, or null if that file is unavailable. */
export async function verifyAuditFile(path: string, before: string | null): Promise<ChainVerdict> {
  let last = before;
  let lines = 0;
  for await (const line of createInterface({ input: createReadStream(path) })) {
    lines += 1;
    const found = readLine(line);
    if (found === null) return { kind: "broken", line: lines };
    const { record, text, hash } = found;
    last ??= String(record["after"] ?? "");
    if (hash !== chainHash(last, text)) return { kind: "broken", line: lines };
    last = hash;
  }
  return { kind: "whole", lines, last: last ?? "" };
}
