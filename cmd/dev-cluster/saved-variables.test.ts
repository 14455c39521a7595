import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { adoptBootVariables, updateBootVariables } from "../legacy/boot-variables.ts";
import { readBootFile, writeBootFile } from "./at-boot/boot-file.ts";
import { mergeVariables, neededVariables } from "./saved-variables.ts";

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

test.each([
  { variables: { DOCKER_HOST: "unix:///d" } },
  { variables: { DOCKER_HOST: "unix:///other" } },
  { variables: undefined },
])("after a rollback, 1.2.0 finds the current variables in its boot file: %j", ({ variables }) => {
  const root = mkdtempSync(join(tmpdir(), "nl-variables-"));
  const env = { PATH: "/bin", DOCKER_HOST: "unix:///d" };
  writeBootFile(root, { method: "cron", program: "nl", env, hasEnabledLinger: false });

  const adopted = adoptBootVariables(root, { format: 1, name: "dev", clusterId: "c", nodes: [] });
  updateBootVariables(root, variables);

  expect(adopted.variables).toEqual({ DOCKER_HOST: "unix:///d" });
  expect(readBootFile(root)?.env).toEqual({ PATH: "/bin", ...variables });
  rmSync(root, { recursive: true });
});
