import { expect, test } from "bun:test";
import { withSavedHttpPort } from "./node-move.ts";

test.each([
  ["keeps a custom HTTPS port", "old:8443", "[::1]:8443"],
  ["lets a default HTTPS port follow the gRPC port", "old:7181", "[::1]:9010"],
])("a move %s", (_, httpAddress, expected) => {
  const wanted = { rpcAddress: "[::1]:9000", httpAddress: "[::1]:9010" };

  const moved = withSavedHttpPort(wanted, { rpcAddress: "old:7171", httpAddress });

  expect(moved).toEqual({ ...wanted, httpAddress: expected });
});
