import type { Zone } from "../../lib/time/zone-rules.ts";

/** From this instant on, a zone has this offset. Both are milliseconds. */
type Change = readonly [at: number, offset: number];

const HEADER_BYTES = 44;
const DAY_MILLIS = 86_400_000;
const HOUR_MILLIS = 3_600_000;
/** A yearly rule is expanded up to the start of this year. */
const END_YEAR = 2200;

const NAME = "(?:<[^>]+>|[A-Za-z]+)";
const TIME = "([+-]?\\d+(?::\\d+){0,2})";
const DATE = `,(M\\d+\\.[1-5]\\.[0-6]|J?\\d+)(?:/${TIME})?`;
const FOOTER = new RegExp(`^${NAME}${TIME}(?:${NAME}${TIME}?${DATE}${DATE})?$`);

/** Reads a zone file of version 2 or later (RFC 9636). Undefined if it is not a valid one. */
export function parseTzif(file: Buffer): Zone | undefined {
  const old = readBlock(file, 0, 4);
  const block = old && readBlock(file, old.end, 8);
  // A file that counts leap seconds does not have Unix times.
  if (block === undefined || block.leapCount > 0) return undefined;
  const { timesAt, timeCount, typeCount, end } = block;
  const types = [...file.subarray(timesAt + 8 * timeCount, timesAt + 9 * timeCount)];
  if ([0, ...types].some((type) => type >= typeCount)) return undefined;
  const offsetOf = (type: number): number =>
    file.readInt32BE(timesAt + 9 * timeCount + 6 * type) * 1_000;
  const listed = types.map(
    (type, i): Change => [Number(file.readBigInt64BE(timesAt + 8 * i)) * 1_000, offsetOf(type)],
  );
  const [, footer] = /^\n(.*)\n/.exec(file.toString("latin1", end)) ?? [];
  const yearly = footer === undefined ? footer : yearlyChanges(footer, listed.at(-1)?.[0] ?? 0);
  if (yearly === undefined) return undefined;
  const changes: Change[] = [[Number.NEGATIVE_INFINITY, offsetOf(0)], ...listed, ...yearly];
  const until = yearly.length === 0 ? Number.POSITIVE_INFINITY : Date.UTC(END_YEAR, 0, 1);
  return {
    bounds: [...changes.map(([at]) => at), until],
    offsets: changes.map(([, offset]) => offset),
  };
}

function readBlock(file: Buffer, start: number, timeBytes: number) {
  const timesAt = start + HEADER_BYTES;
  if (file.length < timesAt || file.toString("latin1", start, start + 4) !== "TZif") return;
  const count = (position: number): number => file.readUInt32BE(start + 20 + 4 * position);
  const [leapCount, timeCount, typeCount] = [count(2), count(3), count(4)];
  const tables = timeCount * (timeBytes + 1) + typeCount * 6 + leapCount * (timeBytes + 4);
  const end = timesAt + tables + count(0) + count(1) + count(5);
  return end > file.length ? undefined : { timesAt, timeCount, typeCount, leapCount, end };
}

/** The changes after the last listed one, from a rule such as `CET-1CEST,M3.5.0,M10.5.0/3`. */
function yearlyChanges(footer: string, after: number): readonly Change[] | undefined {
  if (footer === "") return [];
  const [, west, summerWest, start, startTime = "2", end = "", endTime = "2"] =
    FOOTER.exec(footer) ?? [];
  if (west === undefined) return undefined;
  if (start === undefined) return [];
  const standard = 0 - timeMillis(west);
  const summer = summerWest === undefined ? standard + HOUR_MILLIS : 0 - timeMillis(summerWest);
  const changes: Change[] = [];
  for (let year = new Date(Math.max(after, 0)).getUTCFullYear(); year < END_YEAR; year++) {
    changes.push([dayOf(start, year) + timeMillis(startTime) - standard, summer]);
    changes.push([dayOf(end, year) + timeMillis(endTime) - summer, standard]);
  }
  return changes.filter(([at]) => at > after).sort(([a], [b]) => a - b);
}

function timeMillis(text: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = text.replace(/^[+-]/, "").split(":").map(Number);
  return (text.startsWith("-") ? -1_000 : 1_000) * ((hours * 60 + minutes) * 60 + seconds);
}

/** `M3.5.0` is the last Sunday of March. `J60` is always 1 March, and `59` counts 29 February. */
function dayOf(rule: string, year: number): number {
  const [day = 0, week = 0, weekday = 0] = rule.replace(/^[MJ]/, "").split(".").map(Number);
  if (rule.startsWith("J")) return day < 60 ? Date.UTC(year, 0, day) : Date.UTC(year, 2, day - 59);
  if (!rule.startsWith("M")) return Date.UTC(year, 0, day + 1);
  const month = day - 1;
  const from = week === 5 ? Date.UTC(year, month + 1, -6) : Date.UTC(year, month, 7 * week - 6);
  return from + ((weekday - new Date(from).getUTCDay() + 7) % 7) * DAY_MILLIS;
}
