import { SECRET_BYTES_MAX } from "../../../../engine/model/job-spec.ts";
import { seeded } from "../../../support/seeded.ts";

/** A failing job whose secrets and standard error are near their limits, and costly to mask. */
export type LimitNotification = {
  readonly secrets: Readonly<Record<string, string>>;
  readonly job: Readonly<Record<string, unknown>>;
};

const STDERR_LINES_MAX = 50;
/** Each returns the part of a secret with this number. */
const SECRET_PARTS: readonly ((at: number) => string)[] = [
  (at) => `${at.toString(36).padStart(3, "0")}\n`,
  (at) => `${"a".repeat(3 + (at % 350))}\n`,
  (at) => `${"a".repeat(200)}${at}\n`,
  (at) => `${String.fromCharCode(0x4e00 + (at % 20_000)).repeat(3)}\n`,
  () => "a",
  () => "a…",
];
/** As `printf %b` reads them. The last is no UTF-8. */
const OUTPUT_PARTS = [
  "…",
  "a",
  "a…",
  "aaaa…",
  "000",
  " ",
  "\\033]",
  "\\033[",
  "\\033[0;",
  "\\0377",
];

export function limitNotification(seed: number): LimitNotification {
  const draw = seeded(seed);
  const pick = <T>(choices: readonly T[]): T => choices[draw(choices.length)] as T;
  // Consecutive seeds cover every kind of secret and of output.
  const part = SECRET_PARTS[seed % SECRET_PARTS.length] ?? String;
  const output = OUTPUT_PARTS[seed % OUTPUT_PARTS.length] ?? "";
  const names = Array.from({ length: pick([1, 1, 4, 5, 16]) }, (_, at) => `s${at}`);
  const secrets = Object.fromEntries(names.map((name, at) => [name, secretOf(part, at * 20_000)]));
  const job = {
    run: `for i in $(seq ${STDERR_LINES_MAX}); do printf '%b\\n' "$LINE"; done >&2; exit 1`,
    env: { LINE: `${output.repeat(pick([1_000, 2_000, 3_999]))}x` },
    secrets: names,
    notify: [{ to: "command", stderr: STDERR_LINES_MAX }],
  };
  return { secrets, job };
}

function secretOf(part: (at: number) => string, first: number): string {
  const parts: string[] = [];
  for (let at = first, bytes = 0; ; at++) {
    bytes += Buffer.byteLength(part(at));
    if (bytes > SECRET_BYTES_MAX) return parts.join("");
    parts.push(part(at));
  }
}
