import { expect, test } from "bun:test";
import { bridgeDns } from "./bridge-dns.ts";

const V4 = "192.0.0.8";
const V6 = "100::53";

const conf = (servers: readonly string[]): string =>
  `${servers.map((server) => `nameserver ${server}\n`).join("")}search example.test\n`;

test.each<[string, string[], string[], string[]]>([
  ["another host", ["10.0.0.1"], [], ["10.0.0.1"]],
  ["a link-local server", ["169.254.20.10"], [], [V4]],
  ["the node's own address", ["10.0.0.2"], [], [V4]],
  ["local servers and a fallback", ["::1", "127.0.0.11", "10.0.0.1"], [], [V6, V4, "10.0.0.1"]],
  ["a local fallback", ["10.0.0.1", "127.0.0.1"], [], ["10.0.0.1"]],
  ["systemd's stub", ["127.0.0.53"], ["10.0.0.1"], ["10.0.0.1"]],
  ["systemd's stub for a link-local server", ["127.0.0.53"], ["169.254.20.10"], [V4]],
])("a node that uses %s gives a job servers that it can reach", (_, own, upstream, expected) => {
  const node = { resolvConf: conf(own), upstreamConf: conf(upstream), ownAddresses: ["10.0.0.2"] };
  const forwarded = expected.filter((server) => server === V4 || server === V6);

  expect(bridgeDns(node)).toEqual({
    resolvConf: conf(expected),
    pastaOptions: forwarded.flatMap((server) => ["--dns-forward", server]),
  });
});
