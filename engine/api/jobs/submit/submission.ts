import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";

/**
 * A submission on the wire. The spec stays encoded, because it is validated and stored as bytes
 * and because the same spec often arrives thousands of times. The encoding matches the generated
 * codec of `SubmitJobRequest` (a test compares them).
 */
export type EncodedSubmission = { readonly jobId: string; readonly spec: Uint8Array };

/** Field 1 (`job_id`, or a batch's `jobs`), field 2 (`spec`, or a stream's `jobs`): tag numbers. */
const FIELD_1_BYTES = 10;
const FIELD_1_NUMBER = 8;
const FIELD_2_BYTES = 18;
const FIELD_2_NUMBER = 16;

/** Limit per batch and per stream message: each submission costs memory and a response. */
export const SUBMISSIONS_MAX = 50_000;
const STREAM_JOBS_MAX = 4_096;

const NO_BYTES = new Uint8Array(0);

/** Decodes a `SubmitJobRequest`. Throws if the bytes are not a valid message. */
export const decodeSubmission = (bytes: Uint8Array): EncodedSubmission => {
  const reader = new BinaryReader(bytes);
  return readFields(reader, reader.len);
};

/** `SubmitJobsRequest`. */
export function readSubmissions(bytes: Uint8Array): readonly EncodedSubmission[] {
  const submissions: EncodedSubmission[] = [];
  const reader = new BinaryReader(bytes);
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    if (tag === FIELD_1_BYTES) pushWithin(SUBMISSIONS_MAX, submissions, reader);
    else reader.skip(tag & 7);
  }
  return submissions;
}

/** `SubmitNewerRequest`. */
export function readNewer(bytes: Uint8Array): {
  readonly jobs: readonly EncodedSubmission[];
  readonly level: number;
} {
  let level = 0;
  const reader = new BinaryReader(bytes);
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    if (tag === FIELD_2_NUMBER) level = reader.uint32();
    else reader.skip(tag & 7);
  }
  return { jobs: readSubmissions(bytes), level };
}

/** `SubmitStreamRequest`. */
export function readStreamRequest(bytes: Uint8Array): {
  readonly sequence: number;
  readonly jobs: readonly EncodedSubmission[];
} {
  const jobs: EncodedSubmission[] = [];
  let sequence = 0;
  const reader = new BinaryReader(bytes);
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    if (tag === FIELD_1_NUMBER) sequence = readSequence(reader);
    else if (tag === FIELD_2_BYTES) pushWithin(STREAM_JOBS_MAX, jobs, reader);
    else reader.skip(tag & 7);
  }
  return { sequence, jobs };
}

/** `SubmitJobsRequest` again, to send a part of a stream on to the leader. */
export function writeSubmissions(submissions: Iterable<EncodedSubmission>): Buffer {
  const writer = new BinaryWriter();
  for (const { jobId, spec } of submissions) {
    writer.uint32(FIELD_1_BYTES).fork();
    writer.uint32(FIELD_1_BYTES).string(jobId);
    writer.uint32(FIELD_2_BYTES).bytes(spec);
    writer.join();
  }
  return Buffer.from(writer.finish());
}

/** The response echoes the number, and a value that was rounded here might not be encodable. */
function readSequence(reader: BinaryReader): number {
  const sequence = Number(reader.uint64());
  if (Number.isSafeInteger(sequence)) return sequence;
  throw new RangeError("the sequence number is too large");
}

function pushWithin(limit: number, submissions: EncodedSubmission[], reader: BinaryReader): void {
  if (submissions.length >= limit)
    throw new RangeError(`at most ${limit} jobs can be submitted at once`);
  submissions.push(readNested(reader));
}

function readNested(reader: BinaryReader): EncodedSubmission {
  const length = reader.uint32();
  const end = reader.pos + length;
  if (end > reader.len) throw new RangeError("a submission is shorter than its declared length");
  return readFields(reader, end);
}

function readFields(reader: BinaryReader, end: number): EncodedSubmission {
  let jobId = "";
  let spec: Uint8Array = NO_BYTES;
  while (reader.pos < end) {
    const tag = reader.uint32();
    if (tag === FIELD_1_BYTES) jobId = reader.string();
    else if (tag === FIELD_2_BYTES) spec = reader.bytes();
    else reader.skip(tag & 7);
  }
  if (reader.pos !== end) throw new RangeError("a submission is longer than its declared length");
  return { jobId, spec };
}
