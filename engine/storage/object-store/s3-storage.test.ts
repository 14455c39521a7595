import { afterAll, beforeEach, expect, test } from "bun:test";
import { S3Storage } from "./s3-storage.ts";

const KEYS = { AWS_ACCESS_KEY_ID: "the-key-id", AWS_SECRET_ACCESS_KEY: "the-secret" };
const RANGE = { offset: 0, length: 5 };
const EMPTY_LISTING = "<ListBucketResult></ListBucketResult>";

let respond: (request: Request) => Response | Promise<Response>;
let requests: Request[] = [];
const server = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  fetch: (request) => {
    requests.push(new Request(request.url, { method: request.method, headers: request.headers }));
    return respond(request);
  },
});
afterAll(() => server.stop(true));
beforeEach(() => {
  requests = [];
});

const connect = (retryMillis = 60_000, limits = {}): S3Storage =>
  new S3Storage({ endpoint: server.url.origin, region: null, credentialsFile: null }, KEYS, {
    retryMillis,
    partRetryMillis: retryMillis,
    ...limits,
  });

const failure = (status: number, code: string, more = ""): Response =>
  new Response(`<Error><Code>${code}</Code>${more}</Error>`, { status });

test("encodes keys and tokens, and signs the checksum", async () => {
  const page =
    "<IsTruncated>true</IsTruncated><NextContinuationToken>a+ b=</NextContinuationToken>";
  respond = () =>
    new Response(`<ListBucketResult>${requests.length === 2 ? page : ""}</ListBucketResult>`);

  await connect().write("s3://bucket/a=b/c +é", new Blob(["a"]).stream(), 1);
  await Array.fromAsync(connect().list("s3://bucket/a"));

  expect(requests[0]?.url).toEndWith("/bucket/a%3Db/c%20%2B%C3%A9");
  expect(requests[0]?.headers.get("authorization")).toContain("SignedHeaders=content-md5;host;");
  expect(requests[2]?.url).toEndWith("&continuation-token=a%2B%20b%3D");
});

test.each([500, 503, 429])("repeats a read and a listing after HTTP %d", async (status) => {
  respond = ({ url }) =>
    requests.length % 3 > 0
      ? failure(status, "SlowDown")
      : new Response(url.includes("list-type") ? EMPTY_LISTING : "hello");

  expect((await connect().read("s3://bucket/a", RANGE))?.sizeBytes).toBe(5);
  expect(await Array.fromAsync(connect().list("s3://bucket/a"))).toEqual([]);
});

test.each([200, 206])("takes the size from Content-Range with HTTP %d", async (status) => {
  const range = (start: number) => () =>
    new Response("hello", {
      status,
      headers: { "content-range": `bytes ${start}-${start + 4}/99` },
    });
  const read = (offset: number) => connect().read("s3://bucket/a", { offset, length: 5 });

  for (const offset of [0, 10]) {
    respond = range(offset);
    expect((await read(offset))?.sizeBytes).toBe(99);
  }
  expect(await read(20).catch(String)).toContain("the service ignores ranges");
});

test("a response that keeps arriving outlasts the timeout", async () => {
  const slowly = async function* (): AsyncGenerator<string> {
    for (let count = 0; count < 30; count++) yield await Bun.sleep(50).then(() => "x");
  };
  respond = () => new Response(slowly());
  const storage = connect(60_000, { requestMillis: 1_000 });

  expect((await storage.read("s3://bucket/a", { offset: 0, length: 30 }))?.sizeBytes).toBe(30);
});

test("a large request that keeps being read outlasts the timeout", async () => {
  const bytes = 8 * 1024 * 1024;
  respond = async ({ body }) => {
    for await (const chunk of body ?? []) await Bun.sleep((500 * chunk.length) / bytes);
    return new Response();
  };
  const storage = connect(0, { requestMillis: 100, partMillis: 100 });

  await storage.write("s3://bucket/a", new Blob([Buffer.alloc(bytes)]).stream(), bytes);

  expect(requests).toHaveLength(1);
});

test("stops repeating at its limit", async () => {
  respond = () => failure(503, "SlowDown");

  await expect(connect(0).read("s3://bucket/a", RANGE)).rejects.toThrow("SlowDown (HTTP 503)");
});

test("reports a rejection at once, with the explanation and without credentials", async () => {
  respond = () => failure(403, "AccessDenied", "<Message>the-key-id can&apos;t\nread</Message>");

  await expect(connect().read("s3://bucket/a", RANGE)).rejects.toThrow(
    "cannot read s3://bucket/a: AccessDenied: *** can't read (HTTP 403)",
  );
  expect(requests).toHaveLength(1);
});

test("takes neither a missing bucket nor a web page for an empty directory", async () => {
  respond = () => failure(404, "NoSuchBucket");
  await expect(connect().list("s3://bucket/a").next()).rejects.toThrow("NoSuchBucket");
  await expect(connect().read("s3://bucket/a", RANGE)).rejects.toThrow("NoSuchBucket");

  respond = () => new Response("<html></html>");
  await expect(connect().list("s3://bucket/a").next()).rejects.toThrow("not a complete listing");
});

test("signs for the region that the service reports for each bucket", async () => {
  respond = ({ url, headers }) => {
    const region = url.includes("/old/") ? "eu-west-1" : "us-west-2";
    if (headers.get("authorization")?.includes(`/${region}/`)) return new Response("hello");
    return new Response("", { status: 301, headers: { "x-amz-bucket-region": region } });
  };
  const storage = connect();

  for (const bucket of ["old", "new", "old"]) await storage.read(`s3://${bucket}/a`, RANGE);

  expect(requests).toHaveLength(5);
});

test.each([
  [5, 1],
  [9 * 2 ** 20, 2],
])("sends a checksum with each part of %d bytes", async (size, parts) => {
  const matches: boolean[] = [];
  respond = async (request) => {
    const checksum = Bun.CryptoHasher.hash("md5", await request.bytes(), "base64");
    if (request.method === "PUT") matches.push(request.headers.get("content-md5") === checksum);
    return new Response("<UploadId>1</UploadId>");
  };

  await connect().write("s3://bucket/a", new Blob([new Uint8Array(size)]).stream(), size);

  expect(matches).toEqual(Array(parts).fill(true));
});

test("aborts an upload whose completion fails in the body of a response", async () => {
  respond = async (request) =>
    (await request.text()).startsWith("<Complete")
      ? failure(200, "InternalError")
      : new Response("<UploadId>1</UploadId>");

  const writing = connect(0).write("s3://bucket/a", new Blob(["a"]).stream(), 2 ** 30);

  await expect(writing).rejects.toThrow("InternalError");
  expect(requests.at(-1)?.method).toBe("DELETE");
});
