/** A deep copy, except for byte arrays, which are never mutated once they have been passed on. */
export function copyPlain<T>(value: T): T {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  return copyObject(value) as T;
}

function copyObject(value: object): object {
  if (Array.isArray(value)) return value.map(copyPlain);
  if (value instanceof Map) {
    return new Map([...value].map(([key, held]) => [key, copyPlain(held)]));
  }
  return Object.fromEntries(Object.entries(value).map(([key, held]) => [key, copyPlain(held)]));
}
