import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runInProcess } from "../cli/testing/run-in-process.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-open-saved-"));
const server = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  fetch: ({ headers }) => {
    signatures.push(headers.get("authorization") ?? "");
    return new Response("<Error><Code>NoSuchBucket</Code></Error>", { status: 404 });
  },
});
afterAll(async () => {
  await server.stop(true);
  rmSync(directory, { recursive: true });
});

const signatures: string[] = [];
const { origin } = server.url;
/** Without the setting, a request would go to this closed port, and never to Amazon S3. */
const CLOSED = "http://127.0.0.1:1";
const KEYS = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "key", AWS_ENDPOINT_URL: CLOSED };
const config = join(directory, "node.yaml");
writeFileSync(config, `store-endpoint: ${origin}\nstore-region: eu-west-3\nslots: 4\n`);

const VARIABLES = { NL_STORE_ENDPOINT: origin, NL_STORE_REGION: "eu-west-3" };
const RESTORE = ["restore", "--dir", join(directory, "new")];

test.each([
  [RESTORE, VARIABLES],
  [["inspect"], { ...VARIABLES, NL_SLOTS: "many" }],
  [["inspect"], { NL_CONFIG: config }],
  [["inspect", "--store-endpoint", origin], { ...VARIABLES, NL_STORE_ENDPOINT: CLOSED }],
])("nl snapshot reads a bucket with a node's settings, case %#", async (words, settings) => {
  signatures.length = 0;

  const { err } = await runInProcess(["snapshot", ...words, "s3://bucket/nl"], "", {
    env: { ...KEYS, ...settings },
  });

  expect(signatures).toEqual([expect.stringContaining("/eu-west-3/")]);
  expect(err).toStartWith(`error: ${origin}: `);
});

test("an invalid setting is rejected under the name that it was given", async () => {
  const env = { ...KEYS, NL_STORE_ENDPOINT: "s3.example.com" };

  const { code, err } = await runInProcess(["snapshot", "inspect", "s3://bucket/nl"], "", { env });

  expect(code).toBe(2);
  expect(err).toStartWith("error: NL_STORE_ENDPOINT must be");
});
