import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";
import { BASE32, JOB_ID_LENGTH, type JobId, mintJobId } from "../../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../../engine/model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";

/**
 * The message of one submission. `nl.v1.SubmitJobRequest` (job_id = 1, spec = 2) and
 * `etcdserverpb.PutRequest` (key = 1, value = 2) have the same encoding: 12 characters and a job
 * spec. Both systems therefore get identical bytes from the same code.
 */
export type Payload = {
  readonly bytes: number;
  /** Each call returns a message with a fresh id. */
  readonly entry: () => Buffer;
  /** `SubmitJobsRequest`: jobs = 1. */
  readonly batchOf: (jobs: number) => () => Buffer;
  /** `SubmitStreamRequest`: jobs = 2, sequence = 1. */
  readonly streamed: (sequence: number) => Buffer;
};

const PLACEHOLDER = "%".repeat(JOB_ID_LENGTH);
const COMMAND = [
  "sh",
  "-ec",
  "curl -fsS https://images.example/in/4711.png | resize 640 > out.png",
];

/** `distinct`: the spec has a name of its own, so that no two are equal and nothing can be interned. */
export function createPayload(options: { readonly distinct: boolean }): Payload {
  const spec = encodeSpec(benchSpec(options.distinct ? PLACEHOLDER : "thumbnails-4", COMMAND));
  const entry = new BinaryWriter().uint32(10).string(PLACEHOLDER).uint32(18).bytes(spec).finish();
  const job = stamped(new BinaryWriter().uint32(18).bytes(entry).finish());
  return {
    bytes: entry.length,
    entry: stamped(entry),
    batchOf(jobs) {
      const writer = new BinaryWriter();
      for (let i = 0; i < jobs; i++) writer.uint32(10).bytes(entry);
      return stamped(writer.finish());
    },
    streamed: (sequence) =>
      Buffer.concat([job(), new BinaryWriter().uint32(8).uint32(sequence).finish()]),
  };
}

/**
 * Copies the message with a fresh id at each placeholder. Encoding every message would take a
 * tenth of the machine from the servers.
 */
function stamped(message: Uint8Array): () => Buffer {
  const template = Buffer.from(message);
  const offsets = offsetsOf(template);
  return () => {
    const bytes = Buffer.from(template);
    for (const offset of offsets) writeId(bytes, offset);
    return bytes;
  };
}

const LETTERS = Uint8Array.from(BASE32, (letter) => letter.charCodeAt(0));
/** Letters taken from one random number, at five bits each. */
const LETTERS_AT_ONCE = 6;

function writeId(bytes: Buffer, offset: number): void {
  for (let i = 0; i < JOB_ID_LENGTH; i += LETTERS_AT_ONCE) {
    let random = Math.floor(Math.random() * 2 ** 30);
    for (let j = 0; j < LETTERS_AT_ONCE; j++) {
      bytes[offset + i + j] = LETTERS[random & 31] ?? 0;
      random >>>= 5;
    }
  }
}

export const freshId = (): JobId => mintJobId((n) => Math.floor(Math.random() * n));

export function benchSpec(name: string, command: readonly string[]): JobSpec {
  return { ...SPEC_DEFAULTS, name, command, image: "", env: {}, labels: {} };
}

/** Checks that the response is a well-formed message by walking its top-level fields. */
export function checkMessage(bytes: Buffer): void {
  const reader = new BinaryReader(bytes);
  while (reader.pos < reader.len) {
    const [, wireType] = reader.tag();
    reader.skip(wireType);
  }
}

function offsetsOf(template: Buffer): readonly number[] {
  const offsets: number[] = [];
  let at = template.indexOf(PLACEHOLDER);
  while (at !== -1) {
    offsets.push(at);
    at = template.indexOf(PLACEHOLDER, at + 1);
  }
  return offsets;
}
