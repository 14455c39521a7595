import { setZoneRules, spanAt, type ZoneRules, zoneRules } from "./zone-rules.ts";

/** Rules as a server sends them to clients. Zones with the same clocks share a row. */
export type ZoneTable = {
  version: string;
  zones: { names: string[]; bounds: number[]; offsets: number[] }[];
};

export function zoneTable(rules: ZoneRules, from: number, until: number): ZoneTable {
  const rows = new Map<string, ZoneTable["zones"][number]>();
  for (const name of rules.names()) {
    const zone = rules.zone(name);
    if (zone === undefined) continue;
    const [first, last] = [Math.max(0, spanAt(zone, from)), spanAt(zone, until)];
    const bounds = [from, ...zone.bounds.slice(first + 1, last + 1), until];
    const offsets = zone.offsets.slice(first, last + 1);
    const key = `${bounds} ${offsets}`;
    const row = rows.get(key) ?? { names: [], bounds, offsets };
    row.names.push(name);
    rows.set(key, row);
  }
  return { version: rules.version, zones: [...rows.values()] };
}

/** A client's own rules can differ from those that schedules follow. */
export function adoptZoneTable(table: ZoneTable): void {
  if (table.version === zoneRules().version) return;
  const rules = tableRules(table);
  setZoneRules(() => rules);
}

export function tableRules({ version, zones }: ZoneTable): ZoneRules {
  const byName = new Map(
    zones.flatMap((zone) => zone.names.map((name) => [name.toLowerCase(), zone] as const)),
  );
  return {
    version,
    names: () => zones.flatMap(({ names }) => names),
    zone: (name) => byName.get(name.toLowerCase()),
  };
}
