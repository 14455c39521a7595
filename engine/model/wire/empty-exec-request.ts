/** An exec request with every field empty (`proto/nl/v1/programs.proto`). */
export const EMPTY_EXEC_REQUEST = {
  attempt: 0,
  command: [] as string[],
  columns: 0,
  rows: 0,
  waitMillis: 0,
  stop: false,
  inputOffset: 0,
  input: Buffer.alloc(0),
  inputEnd: false,
  outputOffset: 0,
};
