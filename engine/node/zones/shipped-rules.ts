import type { Zone, ZoneRules } from "../../lib/time/zone-rules.ts";

/** The packed format of Moment Timezone's data (ADR-0105). */
type Packed = {
  readonly version: string;
  /** `name|abbreviations|offsets|indexes|intervals|population` */
  readonly zones: readonly string[];
  /** `name|alias` */
  readonly links: readonly string[];
};

const BASE_60 = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWX";

let shipped: ZoneRules | undefined;

/** The rules inside nl. They are loaded at the first use, which most commands never reach. */
export function shippedRules(): ZoneRules {
  shipped ??= unpackRules(require("moment-timezone/data/packed/latest.json"));
  return shipped;
}

function unpackRules({ version, zones, links }: Packed): ZoneRules {
  const texts = new Map(zones.map((text) => [text.slice(0, text.indexOf("|")), text]));
  for (const [name = "", alias = ""] of links.map((link) => link.split("|"))) {
    texts.set(alias, texts.get(name) ?? "");
  }
  const byLowerName = new Map([...texts].map(([name, text]) => [name.toLowerCase(), text]));
  const unpacked = new Map<string, Zone>();
  return {
    version,
    names: () => [...texts.keys()],
    zone(name) {
      const text = byLowerName.get(name.toLowerCase());
      return text === undefined ? undefined : unpacked.getOrInsertComputed(text, unpackZone);
    },
  };
}

function unpackZone(text: string): Zone {
  const [, , offsetList = "", indexes = "", intervals = ""] = text.split("|");
  // The offsets count westwards.
  const offsets = offsetList.split(" ").map((offset) => 0 - minutesAsMillis(offset));
  let at = 0;
  const changes = (intervals === "" ? [] : intervals.split(" ")).map((interval) => {
    at += minutesAsMillis(interval);
    return at;
  });
  return {
    bounds: [Number.NEGATIVE_INFINITY, ...changes, Number.POSITIVE_INFINITY],
    offsets: [...indexes].map((index) => offsets[BASE_60.indexOf(index)] ?? 0),
  };
}

/** Minutes in base 60. The one digit after the point is the seconds. */
function minutesAsMillis(text: string): number {
  const [minutes = "", seconds = "0"] = text.replace("-", "").split(".");
  const total = [...minutes, seconds].reduce((sum, digit) => sum * 60 + BASE_60.indexOf(digit), 0);
  return (text.startsWith("-") ? -total : total) * 1_000;
}
