/** The value that this fraction of the values does not exceed; undefined if there are none. */
export const percentile = (values: readonly number[], fraction: number): number | undefined =>
  values.length <= 1
    ? values[0]
    : Float64Array.from(values).sort()[Math.ceil(values.length * fraction) - 1];

export const median = (values: readonly number[]): number | undefined => percentile(values, 0.5);
