/** Compares plain data. An undefined property equals an absent one, and the order of keys is ignored. */
export function isDeepEqual(a: unknown, b: unknown): boolean {
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return a === b;
  const [one, other] = [new Map(Object.entries(a)), new Map(Object.entries(b))];
  const keys = new Set([...one.keys(), ...other.keys()]);
  return keys.values().every((key) => isDeepEqual(one.get(key), other.get(key)));
}
