/** A standard input. `stored` has all of its bytes, if they are known before the task starts. */
export type StandardInput = AsyncIterable<Uint8Array> & { readonly stored?: Uint8Array };

export const storedInput = (stored: Uint8Array): StandardInput => ({
  stored,
  async *[Symbol.asyncIterator]() {
    yield stored;
  },
});
