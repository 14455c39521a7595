import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readBootFile, writeBootFile } from "./at-boot/boot-file.ts";
import {
  adoptBootVariables,
  mergeVariables,
  neededVariables,
  savedVariables,
} from "./saved-variables.ts";

test("a variable stays saved until a shell changes or empties it", () => {
  const first = mergeVariables({ https_proxy: "p", NO_PROXY: "n", PATH: "/bin", TZ: "UTC" }, {});

  expect(mergeVariables({}, first)).toEqual({ https_proxy: "p", NO_PROXY: "n" });
  expect(mergeVariables({ https_proxy: "", NO_PROXY: "m" }, first)).toEqual({ NO_PROXY: "m" });
});

const AWS = { AWS_ACCESS_KEY_ID: "old", AWS_SESSION_TOKEN: "t", AWS_ENDPOINT_URL: "https://s3" };

test("a new AWS key removes the saved session token, and nothing else does", () => {
  expect(mergeVariables({ AWS_ACCESS_KEY_ID: "new" }, AWS)).toEqual({
    AWS_ACCESS_KEY_ID: "new",
    AWS_ENDPOINT_URL: "https://s3",
  });
  expect(mergeVariables({ AWS_REGION: "eu" }, AWS)).toEqual({ ...AWS, AWS_REGION: "eu" });
  expect(mergeVariables({ AWS_PAGER: "" }, AWS)).toEqual(AWS);
});

test("only a cluster with a store keeps the AWS variables", () => {
  expect([true, false].map((hasStore) => neededVariables(AWS, hasStore))).toEqual([AWS, {}]);
});

test("the variables in a boot file of 1.2.0 are adopted, and stay removed once removed", () => {
  const root = mkdtempSync(join(tmpdir(), "nl-variables-"));
  const env = { PATH: "/bin", DOCKER_HOST: "unix:///d" };
  writeBootFile(root, { method: "cron", program: "nl", env, hasEnabledLinger: false });

  const adopted = adoptBootVariables(root, { format: 1, name: "dev", clusterId: "c", nodes: [] });

  expect(adopted.variables).toEqual({ DOCKER_HOST: "unix:///d" });
  expect(readBootFile(root)?.env).toEqual({ PATH: "/bin" });
  expect(savedVariables(root, { ...adopted, variables: undefined })).toEqual({});
  rmSync(root, { recursive: true });
});
