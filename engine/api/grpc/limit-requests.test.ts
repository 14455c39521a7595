import { afterEach, beforeEach, expect, test } from "bun:test";
import { once } from "node:events";
import { type ClientHttp2Session, connect } from "node:http2";
import { type handleUnaryCall, Server, ServerCredentials, status } from "@grpc/grpc-js";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { ERROR_CODES } from "../../model/error-code.ts";
import { limitRequests, SHARE_MILLIS } from "./limit-requests.ts";
import { inBytes } from "./register-api.ts";

/** The smallest server has memory for one of these. */
const LARGE_BYTES = 3 * 1024 ** 2;
const OVERLOADED = ERROR_CODES.overloaded.grpc;
const { submitJobs, waitJob } = JobsService;
const { report } = WorkerService;

let server: Server;
let session: ClientHttp2Session;
let nowMillis: number;
let handledCount: number;
let waiting: PromiseWithResolvers<() => void>;

beforeEach(async () => {
  [nowMillis, handledCount, waiting] = [0, 0, Promise.withResolvers()];
  server = new Server({ interceptors: [limitRequests(0, () => nowMillis)] });
  const answer: handleUnaryCall<Buffer, Uint8Array> = (_, done) => {
    handledCount += 1;
    done(null, Buffer.alloc(0));
  };
  const wait: typeof answer = (call, done) => waiting.resolve(() => answer(call, done));
  const handlers = { submitJobs: answer, report: answer, waitJob: wait };
  server.addService(inBytes({ submitJobs, report, waitJob }), handlers);
  const port = await new Promise<number>((resolve) =>
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (_, one) => resolve(one)),
  );
  session = connect(`http://127.0.0.1:${port}`);
});

afterEach(() => {
  session.destroy();
  server.forceShutdown();
});

/** Sends only the announcement, until `finish` is called. */
function begin(path: string, sizeBytes: number) {
  const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  const stream = session.request(headers).on("error", () => {});
  const { promise: code, resolve } = Promise.withResolvers<number>();
  for (const event of ["response", "trailers"])
    stream.on(event, ({ "grpc-status": text }) => text !== undefined && resolve(Number(text)));
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(sizeBytes, 1);
  stream.resume().write(prefix);
  const finish = (): Promise<number> => {
    stream.end(Buffer.alloc(sizeBytes));
    return code;
  };
  return { stream, code, finish };
}

const send = (path: string, sizeBytes: number) => begin(path, sizeBytes).finish();

/** The answer to a later call shows that the server has seen the announcement. */
async function stall(): Promise<ReturnType<typeof begin>> {
  const call = begin(submitJobs.path, LARGE_BYTES);
  await send(report.path, 1);
  handledCount = 0;
  return call;
}

test("rejects a large request that does not fit, until another has ended", async () => {
  const first = await stall();
  const closed = once(first.stream, "close");

  expect(await send(submitJobs.path, LARGE_BYTES)).toBe(OVERLOADED);
  expect(await first.finish()).toBe(status.OK);
  await closed;

  expect(await send(submitJobs.path, LARGE_BYTES)).toBe(status.OK);
  expect(handledCount).toBe(2);
});

test("serves small requests and nodes while its memory is taken", async () => {
  await stall();

  expect(await send(submitJobs.path, 1_000)).toBe(status.OK);
  expect(await send(report.path, LARGE_BYTES)).toBe(status.OK);
});

test("frees the memory of a cancelled request", async () => {
  const { stream } = await stall();

  stream.destroy();
  await send(report.path, 1);

  expect(await send(submitJobs.path, LARGE_BYTES)).toBe(status.OK);
});

test("cuts off a stalled request for another, and never handles it", async () => {
  const stalled = await stall();
  nowMillis = SHARE_MILLIS;

  expect(await send(submitJobs.path, LARGE_BYTES)).toBe(status.OK);

  expect(await stalled.finish()).toBe(OVERLOADED);
  await send(report.path, 1);
  expect(handledCount).toBe(2);
});

test("a request that is handled for long loses its share, but gets its answer", async () => {
  const slow = send(waitJob.path, LARGE_BYTES);
  const answer = await waiting.promise;
  nowMillis = SHARE_MILLIS;

  expect(await send(submitJobs.path, LARGE_BYTES)).toBe(status.OK);
  answer();

  expect(await slow).toBe(status.OK);
});
