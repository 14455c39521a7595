/** A key whose set is empty has no entry. */
type SetMap<Key, Value> = Map<Key, Set<Value>>;

export function addToSet<Key, Value>(sets: SetMap<Key, Value>, key: Key, value: Value): void {
  sets.set(key, (sets.get(key) ?? new Set<Value>()).add(value));
}

export function removeFromSet<Key, Value>(sets: SetMap<Key, Value>, key: Key, value: Value): void {
  const values = sets.get(key);
  if (values?.delete(value) && values.size === 0) sets.delete(key);
}
