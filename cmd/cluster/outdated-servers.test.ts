import { expect, test } from "bun:test";
import type { Client } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import type { World } from "../cli/world.ts";
import type { NodeFlags } from "./add/messages.ts";
import { reportOutdatedServers } from "./outdated-servers.ts";

type Server = {
  readonly host: string;
  readonly dir?: string | null;
  readonly has?: Record<string, string>;
};

const UP = { up: "" };
const NEW = { "notify-smtp": "new" };

/** The first server has the new values. `has` lists labels without their prefix. */
async function report(servers: readonly Server[], flags?: NodeFlags): Promise<string> {
  const nodes = servers.map(({ host, has = {} }, at) => {
    const own = Object.entries({ "keep-jobs-millis": "1", ...has }).map(([name, text]) => [
      `nl.settings/${name}`,
      text,
    ]);
    return {
      id: `n${at + 1}`,
      roles: ["server"],
      rpcAddress: `${host}:1`,
      labels: { "nl.host": host, ...Object.fromEntries(own) },
    };
  });
  const hosts = servers.flatMap(({ host, has = {}, dir = "/home/me/.local/share/nl/node" }, at) =>
    dir === null || "up" in has
      ? []
      : { nodeId: `n${at + 1}`, destination: `me@${host}`, directory: dir },
  );
  const client = { listNodes: async () => ok({ nodes }), listNodeHosts: async () => ok({ hosts }) };
  const lines: string[] = [];
  const world = { env: {}, err: (line: string) => lines.push(line) } as unknown as World;
  const args = { addr: "x:1", positionals: [], jobCommand: [] };
  const change = {
    isSource: ({ id }: { id: string }) => id === "n1",
    ...(flags && { flags, names: Object.keys(flags) }),
  };
  await reportOutdatedServers(client as unknown as Client, change, { args, world });
  return lines.join("");
}

test("nothing is printed for one machine, or for servers that agree", async () => {
  expect(await report([{ host: "desk", has: { ...UP, ...NEW } }, { host: "desk" }])).toBe("");
  expect(
    await report([
      { host: "desk", has: { ...UP, ...NEW } },
      { host: "a", has: NEW },
    ]),
  ).toBe("");
});

test("a change of nl up is copied to the servers that lack it, in their directories", async () => {
  const text = await report([
    { host: "desk", has: { ...UP, ...NEW } },
    { host: "a" },
    { host: "b", has: NEW },
    { host: "c", dir: "/my disk" },
  ]);

  expect(text).toBe(
    "! n2 on a, n4 on c still have another value of notify-smtp; to change it, run:\n" +
      "  nl cluster add --server --addr x:1 me@a && nl cluster add --server --addr x:1 --dir '/my disk' me@c\n",
  );
});

test("the command removes the flags that would override the copy, and no others", async () => {
  const has = { "flag/notify-smtp": "", "flag/notify-from": "", "flag/keep-jobs": "" };

  const text = await report([
    { host: "desk", has: { ...UP, ...NEW } },
    { host: "a", has },
  ]);

  expect(text).toEndWith("--addr x:1 --notify-smtp= --notify-from= me@a\n");
});

test("no command is promised for what nl cluster add cannot copy", async () => {
  const byHand = await report([
    { host: "desk", has: { ...UP, ...NEW } },
    { host: "a", dir: null },
  ]);
  const signOn = await report([{ host: "desk", has: { ...UP, "oidc-*": "1" } }, { host: "a" }]);

  expect(byHand).toBe(
    "! n2 on a still has another value of notify-smtp; set the new one there too\n",
  );
  expect(signOn).toBe("! n2 on a still has another value of oidc-*; set the new one there too\n");
});

test("shared flags are repeated for the other servers, and nl up only on its own machine", async () => {
  const servers = [{ host: "a", has: NEW }, { host: "desk", has: UP }, { host: "b" }];

  const text = await report(servers, { "notify-smtp": "smtp://new?tls=off", slots: "4" });

  expect(text).toContain("--addr x:1 --notify-smtp 'smtp://new?tls=off' me@b\n");
  expect(text).toEndWith("run on that machine:\n  NL_NOTIFY_SMTP='smtp://new?tls=off' nl up\n");
});
