import { readdirSync, readFileSync } from "node:fs";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import type { MailMachine } from "./mail-machine.ts";

/** One run of a line, or one mail. `by` is empty for a mail. */
type Sighting = { readonly minute: number; readonly by: string; readonly result: string };

/** By the name that a line gives to `note`, or by "mail" and the first word of its output. */
export type Sightings = ReadonlyMap<string, readonly Sighting[]>;

/** In minutes since 1970, like the other minutes here. */
const currentMinute = (): number => Math.floor(Date.now() / 60_000);

export const sleepUntil = (minute: number, second: number): Promise<void> =>
  Bun.sleep(new Date(minute * 60_000 + second * 1_000));

/** Waits until enough of a minute remains to edit a crontab. Returns the next minute. */
export async function beforeNextMinute(): Promise<number> {
  const second = new Date().getSeconds();
  if (second < 5 || second > 35) await sleepUntil(currentMinute() + (second < 5 ? 0 : 1), 5);
  return currentMinute() + 1;
}

export async function readSightings(machine: MailMachine): Promise<Sightings> {
  const noted = readdirSync(machine.path("home/seen")).flatMap((name) =>
    readFileSync(machine.path("home/seen", name), "utf8")
      .split("\n")
      .slice(0, -1)
      .map((line) => {
        const [minute, by = "", ...words] = line.split(" ");
        return { name, minute: Number(minute), by, result: words.join(" ") };
      }),
  );
  const mailed = (await machine.mail()).flatMap(({ to, subject, text }) => {
    const [, name, minute, rest] = /^(\w+) (\d+) (.*)$/s.exec(text) ?? [];
    const result = `${to} ${subject} ${rest}`;
    return name ? { name: `mail ${name}`, minute: Number(minute), by: "", result } : [];
  });
  return Map.groupBy([...noted, ...mailed], ({ name }) => name);
}

export const hasRun = (machine: MailMachine, name: string, minute: number): boolean =>
  new RegExp(`^${minute} `, "m").test(tryReadFile(machine.path("home/seen", name)) ?? "");

/** The mail that no line of a test has printed. */
export const otherMail = async (machine: MailMachine): Promise<readonly string[]> =>
  (await machine.mail()).map(({ text }) => text).filter((text) => !/^\w+ \d+ /.test(text));

/**
 * A word for each minute from `first` to `last`: what has started the line, or `-`. A run whose
 * result differs from that of the first minute has a `!`. For example, `cron nl! - cron+nl`.
 */
export function timeline(seen: readonly Sighting[], first: number, last: number): string {
  const expected = seen.find(({ minute }) => minute === first)?.result;
  const word = ({ by, result }: Sighting): string =>
    `${by || "mail"}${expected === undefined || result === expected ? "" : "!"}`;
  const inMinute = (at: number): string =>
    seen
      .filter(({ minute }) => minute === at)
      .map(word)
      .join("+");
  return Array.from({ length: last - first + 1 }, (_, at) => inMinute(first + at) || "-").join(" ");
}

export const timelines = (all: Sightings, first: number, last: number): Record<string, string> =>
  Object.fromEntries([...all].map(([name, seen]) => [name, timeline(seen, first, last)]));

/** For a person who reads the test's output. Equal lines that differ by a number share a row. */
export function table(title: string, rows: Readonly<Record<string, string>>): string {
  const texts = Object.entries(rows).map(
    ([name, row]) =>
      `${name.replace(/-\d+$/, "").padEnd(14)}${row.replace(/\S+ /g, (word) => word.padEnd(6))}`,
  );
  const counted = [...Map.groupBy(texts, (text) => text)].map(([text, { length }]) =>
    length === 1 ? text : `${text}  (${length} lines)`,
  );
  return [title, ...counted.sort()].join("\n  ");
}
