import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readBootFile, writeBootFile } from "./at-boot/boot-file.ts";
import { adoptBootVariables, mergeVariables, neededVariables } from "./saved-variables.ts";

test("a variable stays saved until a shell changes or empties it", () => {
  const first = mergeVariables({ https_proxy: "p", NO_PROXY: "n", PATH: "/bin", TZ: "UTC" }, {});

  expect(mergeVariables({}, first)).toEqual({ https_proxy: "p", NO_PROXY: "n" });
  expect(mergeVariables({ https_proxy: "", NO_PROXY: "m" }, first)).toEqual({ NO_PROXY: "m" });
});

test("the AWS variables are one group, which only a cluster with a store keeps", () => {
  const saved = { AWS_ACCESS_KEY_ID: "old", AWS_SESSION_TOKEN: "t" };

  expect(mergeVariables({ AWS_ACCESS_KEY_ID: "new" }, saved)).toEqual({ AWS_ACCESS_KEY_ID: "new" });
  expect(mergeVariables({ AWS_PAGER: "" }, saved)).toEqual(saved);
  expect([true, false].map((hasStore) => neededVariables(saved, hasStore))).toEqual([saved, {}]);
});

test("the variables that 1.2.0 saved for the boot move to the cluster file", () => {
  const root = mkdtempSync(join(tmpdir(), "nl-variables-"));
  const env = { PATH: "/bin", DOCKER_HOST: "unix:///d" };
  writeBootFile(root, { method: "cron", program: "nl", env, hasEnabledLinger: false });

  const cluster = adoptBootVariables(root, { format: 1, name: "dev", clusterId: "c", nodes: [] });

  expect(cluster.variables).toEqual({ DOCKER_HOST: "unix:///d" });
  expect(readBootFile(root)?.env).toEqual({ PATH: "/bin" });
  rmSync(root, { recursive: true });
});
