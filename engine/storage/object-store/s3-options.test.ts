import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bucketAddress, s3Options } from "./s3-options.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-s3-"));
afterAll(() => rmSync(directory, { recursive: true }));

const credentialsFile = join(directory, "credentials");
const access = { endpoint: null, region: null, credentialsFile };
const section = (name: string) =>
  `[${name}]\r\naws_access_key_id = ${name}-id\r\naws_secret_access_key=${name}-key\r\n`;
writeFileSync(credentialsFile, `${section("default")}${section("other")}region = ap-south-1`);

test("takes the keys from the selected profile of the file, not from the environment", async () => {
  const env = {
    AWS_ACCESS_KEY_ID: "env-id",
    AWS_PROFILE: "other",
    AWS_REGION: "eu",
    AWS_SESSION_TOKEN: "env-token",
  };

  expect(await s3Options(access, env)).toEqual({
    accessKeyId: "other-id",
    secretAccessKey: "other-key",
    sessionToken: "",
    region: "eu",
  });
});

test("takes the region from the profile if nothing else sets it", async () => {
  expect(await s3Options(access, { AWS_PROFILE: "other" })).toMatchObject({ region: "ap-south-1" });
});

test("does not fall back to another profile", async () => {
  await expect(s3Options(access, { AWS_PROFILE: "none" })).rejects.toThrow("for this profile");
});

const KEYS = { AWS_ACCESS_KEY_ID: "env-id", AWS_SECRET_ACCESS_KEY: "env-key" };
const SIGNING = { accessKeyId: "env-id", secretAccessKey: "env-key", sessionToken: "" };
const ENDPOINTS = { AWS_ENDPOINT_URL_S3: "http://s3", AWS_ENDPOINT_URL: "http://all" };
const REGIONS = { AWS_REGION: "one", AWS_DEFAULT_REGION: "default" };
const withoutFile = { ...access, credentialsFile: null };

test.each([
  [{}, { REGION: "unrelated" }, {}],
  [{}, { AWS_SESSION_TOKEN: "token" }, { sessionToken: "token" }],
  [
    { endpoint: "http://own", region: "own" },
    { ...ENDPOINTS, ...REGIONS },
    { endpoint: "http://own", region: "own" },
  ],
  [{}, { ...ENDPOINTS, ...REGIONS }, { endpoint: "http://s3", region: "one" }],
  [
    {},
    { ...ENDPOINTS, ...REGIONS, AWS_ENDPOINT_URL_S3: "", AWS_REGION: "" },
    { endpoint: "http://all", region: "default" },
  ],
])(
  "a setting precedes the specific variable, and that the general one, case %#",
  async (given, env, expected) => {
    const options = await s3Options({ ...withoutFile, ...given }, { ...KEYS, ...env });

    expect(options).toStrictEqual({ ...SIGNING, ...expected });
  },
);

test.each(Object.keys(KEYS))("without %s, it names the variables to set", async (name) => {
  await expect(s3Options(withoutFile, { ...KEYS, [name]: "" })).rejects.toThrow("no keys: set");
});

test("uses the default profile, which lacks the region of another", async () => {
  expect(await s3Options(access, {})).toStrictEqual({
    ...SIGNING,
    accessKeyId: "default-id",
    secretAccessKey: "default-key",
  });
});

test.each([
  [undefined, "eu-west-1"],
  ["ap-south-1", "ap-south-1"],
])("with the reported region %p, a bucket is addressed in %s", (reported, region) => {
  const address = bucketAddress({ ...SIGNING, region: "eu-west-1" }, "bucket", reported);

  expect(address).toEqual({ base: `https://s3.${region}.amazonaws.com/bucket/`, region });
});
