import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { s3Options } from "./s3-options.ts";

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
