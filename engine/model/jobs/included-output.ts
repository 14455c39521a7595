type Finished<Chunk> = {
  readonly job?: { readonly state: string } | undefined;
  readonly hasOutput: boolean;
  readonly output?: { readonly chunks: readonly Chunk[] } | undefined;
};

/**
 * All that `Jobs.ReadOutput` would return for an element of `Calls.WaitElements`, or undefined if that
 * call is needed. Only a completed element is known to be silent: another may have written in an
 * earlier attempt, or on a node that was lost before it reported.
 */
export const includedOutput = <Chunk>({
  job,
  hasOutput,
  output,
}: Finished<Chunk>): readonly Chunk[] | undefined =>
  !hasOutput && job?.state === "completed" ? [] : output?.chunks;
