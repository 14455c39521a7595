import { expect, test } from "bun:test";
import type { Args } from "../cli/args.ts";
import { checkHost, splitListenFlag } from "./listen-host.ts";

const given = (flags: Readonly<Record<string, string>>): Args => ({
  ...flags,
  positionals: [],
  jobCommand: [],
});

const NO_WARNING = { err: (): never => expect.unreachable("a warning was printed") };

test.each([
  ["10.0.0.1", "10.0.0.1", null],
  ["box.example.com:8171", "box.example.com", "8171"],
  ["fd00::1", "[fd00::1]", null],
  ["[fd00::1]:8171", "[fd00::1]", "8171"],
  ["localhost", "127.0.0.1", null],
])("--listen %s is host %s and port %s", (listen, host, port) => {
  const split = splitListenFlag(given({ listen }), NO_WARNING);

  expect([split.listen, split["port-base"] ?? null]).toEqual([host, port]);
});

test.each([
  [{ listen: "0.0.0.0" }, "other machines cannot connect"],
  [{ listen: "::" }, "other machines cannot connect"],
  [{ listen: "http://box" }, "is not an address"],
  [{ listen: "box:8171", "port-base": "9171" }, "different ports"],
])("rejects %j", (flags, message) => {
  expect(() => splitListenFlag(given(flags), NO_WARNING)).toThrow(message);
});

test.each(["127.0.0.2", "[::1]"])("--listen %s becomes 127.0.0.1, with a warning", (listen) => {
  const warnings: unknown[] = [];
  const split = splitListenFlag(given({ listen }), { err: (text) => void warnings.push(text) });

  expect(split.listen).toBe("127.0.0.1");
  expect(warnings).toEqual([expect.stringContaining(`not on ${listen}`)]);
});

test("an address of another machine is accepted only behind NAT", async () => {
  await expect(checkHost("203.0.113.9", {})).rejects.toThrow("not an address of this machine");
  await expect(checkHost("203.0.113.9", { NL_BIND: "0.0.0.0" })).resolves.toBeUndefined();
});
