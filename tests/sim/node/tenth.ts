/** Lease, lost and all other times at a tenth, so that ten seconds cover a whole scenario. */
export function tenth<S extends Readonly<Record<string, number>>>(settings: S): S {
  const scaled = Object.entries(settings).map(([key, millis]) => [key, millis / 10]);
  return Object.fromEntries(scaled) as S;
}
