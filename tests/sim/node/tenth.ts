/** Lease, lost and all other times at a tenth, so that ten seconds cover a whole scenario. */
export function tenth<S extends Readonly<Record<string, number | boolean>>>(settings: S): S {
  const scaled = Object.entries(settings).map(([key, value]) => [
    key,
    typeof value === "number" ? value / 10 : value,
  ]);
  return Object.fromEntries(scaled) as S;
}
