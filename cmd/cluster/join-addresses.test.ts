import { expect, test } from "bun:test";
import { joinAddresses } from "./join-addresses.ts";

test("loopback addresses are given only if there are no others", () => {
  const local = ["127.0.0.1:7181", "localhost:7182", "[::1]:7183"];

  expect(joinAddresses([...local, "10.0.0.4:7181"])).toEqual(["10.0.0.4:7181"]);
  expect(joinAddresses(local)).toEqual(local);
});
