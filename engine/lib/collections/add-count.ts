/** Changes the count of `key`. A key whose count is 0 has no entry. */
export function addCount<Key>(counts: Map<Key, number>, key: Key, by: number): void {
  const total = (counts.get(key) ?? 0) + by;
  if (total === 0) counts.delete(key);
  else counts.set(key, total);
}
