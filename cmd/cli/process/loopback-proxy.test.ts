import { expect, test } from "bun:test";
import { exemptLoopbackFromProxy } from "./loopback-proxy.ts";

const LOOPBACK = "localhost,127.0.0.0/8,::1";

test.each<[Record<string, string>, string | undefined]>([
  [{}, undefined],
  [{ HTTP_PROXY: "" }, undefined],
  [{ https_proxy: "proxy" }, LOOPBACK],
  [{ ALL_PROXY: "proxy", NO_PROXY: ".corp" }, `.corp,${LOOPBACK}`],
  [{ HTTP_PROXY: "proxy", no_proxy: "*" }, "*"],
])("with %j, also when applied twice, no_proxy is %p", (given, expected) => {
  const env: Record<string, string | undefined> = { ...given };

  exemptLoopbackFromProxy(env);
  exemptLoopbackFromProxy(env);

  expect(env["no_proxy"]).toBe(expected);
});
