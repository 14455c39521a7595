import { ok } from "../../lib/result.ts";
import { zoneRules } from "../../lib/time/zone-rules.ts";
import { type ZoneTable, zoneTable } from "../../lib/time/zone-table.ts";
import type { Handler } from "../operations/handler.ts";

/** The table covers the present year and this many before and after it. */
const YEARS = 15;

/** Building it reads every zone. */
let built: { readonly year: number; readonly table: ZoneTable } | undefined;

export const getTimeZones: Handler<"getTimeZones"> = (context, _caller, { knownVersion }) => {
  const rules = zoneRules();
  const { version } = rules;
  if (version === knownVersion) return Promise.resolve(ok({ version, zones: [] }));
  const year = new Date(context.platform.clock.now()).getUTCFullYear();
  if (built?.year !== year || built.table.version !== version) {
    built = { year, table: zoneTable(rules, Date.UTC(year - YEARS), Date.UTC(year + YEARS + 1)) };
  }
  return Promise.resolve(ok(built.table));
};
