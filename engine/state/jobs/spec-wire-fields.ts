/**
 * The field numbers of the `JobSpec` message, for code that reads spec bytes without decoding them. A test
 * compares them with the generated codec.
 */
export const SPEC_FIELD = {
  name: 1,
  command: 2,
  image: 3,
  driver: 4,
  env: 5,
  cpuMillis: 6,
  memoryBytes: 7,
  timeoutMillis: 9,
  onLost: 13,
  priority: 15,
  labels: 16,
  user: 20,
  network: 21,
  tmpBytes: 22,
  stdin: 24,
  files: 27,
  upload: 28,
  volumes: 29,
  secrets: 30,
  devices: 32,
  gpus: 33,
  require: 34,
  prefer: 35,
  placement: 36,
  pendingTimeoutMillis: 37,
  memoryMaxBytes: 38,
  shmBytes: 39,
  here: 40,
  givenLimits: 42,
  reserve: 43,
  explicit: 46,
  submittedMemoryBytes: 47,
  notify: 49,
  after: 50,
  artifacts: 31,
  array: 51,
  allowFailure: 60,
  isFinally: 61,
  carry: 64,
  emptyOnExit: 65,
  lostAfterMillis: 100,
  outputs: 113,
  lacksInput: 212,
  callerEnv: 225,
} as const;

/**
 * Returns copies of the strings or messages in one field of canonical spec bytes, whose fields are sorted
 * by number. For callers that read one field of thousands of specs.
 */
export function wireFields(bytes: Uint8Array, number: number): readonly Uint8Array[] {
  const found: Uint8Array[] = [];
  let position = 0;
  while (position < bytes.length) {
    const tag = varintAt(bytes, position);
    const value = varintAt(bytes, tag.end);
    const fieldNumber = Math.floor(tag.value / 8);
    const isBytes = (tag.value & 7) === BYTES;
    if (fieldNumber > number || !(isBytes || (tag.value & 7) === VARINT)) break;
    position = isBytes ? value.end + value.value : value.end;
    if (fieldNumber === number && isBytes) found.push(bytes.slice(value.end, position));
  }
  return found;
}

/** Spec bytes without the fields numbered from `first` to `last`, for decoding the others. */
export function withoutFields(bytes: Uint8Array, first: number, last: number): Uint8Array {
  let start = 0;
  let position = 0;
  while (position < bytes.length) {
    const tag = varintAt(bytes, position);
    const fieldNumber = Math.floor(tag.value / 8);
    if (fieldNumber > last) break;
    const value = varintAt(bytes, tag.end);
    position = (tag.value & 7) === BYTES ? value.end + value.value : value.end;
    if (fieldNumber < first) start = position;
  }
  return Buffer.concat([bytes.slice(0, start), bytes.slice(position)]);
}

export const VARINT = 0;
export const BYTES = 2;

type Varint = { readonly value: number; readonly end: number };

const VARINT_BYTES_MAX = 8;

/** Reads up to 53 bits. A longer varint cannot occur in a spec, and ends the scan. */
export function varintAt(bytes: Uint8Array, start: number): Varint {
  let value = 0;
  let scale = 1;
  let end = start;
  for (; end < bytes.length && end - start < VARINT_BYTES_MAX; end++) {
    const byte = bytes[end] ?? 0;
    value += (byte & 0x7f) * scale;
    scale *= 0x80;
    if (byte < 0x80) return { value, end: end + 1 };
  }
  return { value: 0, end: bytes.length };
}

/** Whether the string that follows its `length` is this ASCII word. */
export function isWordAt(bytes: Uint8Array, length: Varint, word: string): boolean {
  if (length.value !== word.length) return false;
  for (let i = 0; i < word.length; i++) {
    if (bytes[length.end + i] !== word.charCodeAt(i)) return false;
  }
  return true;
}
