import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { specWith } from "../../../state/testing/test-cluster.ts";
import { configuredProxies } from "./proxies.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-proxies-"));
afterAll(() => rmSync(directory, { recursive: true }));

const PROXY = "http://proxy.test:3128";
const proxies = { default: { httpProxy: PROXY, httpsProxy: "http://ann:secret@proxy.test" } };
writeFileSync(join(directory, "config.json"), JSON.stringify({ proxies }));

test.each([
  ["bridge", {}, { http_proxy: PROXY, HTTP_PROXY: PROXY }],
  ["bridge", { HTTPS_PROXY: "" }, {}],
  ["none", {}, {}],
] as const)("a container with the network %s and %j gets %j", (network, env, expected) => {
  const launch = { spec: specWith({ network }), env };

  expect(configuredProxies(launch, { DOCKER_CONFIG: directory })).toEqual(expected);
});
