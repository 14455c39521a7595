import { expect, test } from "bun:test";
import { OutputChunk, WriteInputRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { WriteTaskInputRequest } from "../../../proto/gen/nl/v1/task_host.ts";
import { bulkEncoder } from "./bulk-encoder.ts";

test("what is written decodes to the same message, with data and without", () => {
  const position = { offset: 2 ** 40, stream: 2, at: 1_700_000_000_000, attempt: 3, nodeId: "n1" };
  const written = [{ offset: 2 ** 40, at: 1_700_000_000_000 }];
  for (const data of [Buffer.alloc(0), Buffer.from("x"), Buffer.alloc(300_000, "ab")]) {
    const gap = { skippedBytes: 7, skippedCause: "limit" };
    const chunk = { ...position, ...gap, data, written, complete: true };
    expect(OutputChunk.decode(bulkEncoder(OutputChunk)(chunk))).toEqual(
      OutputChunk.fromPartial(chunk),
    );
    const inputChunk = { offset: 2 ** 40, data, end: true };
    const input = WriteInputRequest.fromPartial({ ...inputChunk, jobId: "j" });
    expect(WriteInputRequest.decode(bulkEncoder(WriteInputRequest)(input))).toEqual(input);
    const toTask = WriteTaskInputRequest.fromPartial({ ...inputChunk, attemptId: "j.1" });
    expect(WriteTaskInputRequest.decode(bulkEncoder(WriteTaskInputRequest)(toTask))).toEqual(
      toTask,
    );
  }
});

test("a message is changed by neither a later one nor one that could not be encoded", () => {
  const encode = bulkEncoder(WriteInputRequest);
  const input = WriteInputRequest.fromPartial({ jobId: "j", data: Buffer.from("first") });

  expect(() => encode({ ...input, jobId: "broken", offset: -1 })).toThrow();
  const encoded = encode(input);
  encode({ ...input, data: Buffer.from("later") });

  expect(encoded).toEqual(Buffer.from(WriteInputRequest.encode(input).finish()));
});
