import { expect, test } from "bun:test";
import type { Client } from "../../engine/client/client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { ListCredentialsResponse } from "../../proto/gen/nl/v1/access.ts";
import { ListNodesResponse } from "../../proto/gen/nl/v1/nodes.ts";
import type { World } from "../cli/world.ts";
import { revokeCredential } from "./revoke-credential.ts";

test("a revocation is reported even if listing credentials fails afterwards", async () => {
  const printed: string[] = [];
  const world = { err: (text: string) => void printed.push(text) } as unknown as World;
  const client = {
    revokeCredential: async () => ok({}),
    listCredentials: async () => err(nlError("unreachable", "nobody answers", "")),
  } as unknown as Client;

  await revokeCredential(client, "token/abc", world);

  expect(printed).toEqual(["token abc revoked\n"]);
});

const BEA = { user: "bea", principal: "user/bea" };
const credentials = [
  { ...BEA, id: "certificate/earlier", createdAt: 1, note: "invited" },
  { ...BEA, id: "token/invite-unused", createdAt: 2, revoked: true, principal: "user/ann" },
  { ...BEA, id: "token/invite-used", createdAt: 3, revoked: true },
  { ...BEA, id: "certificate/laptop", createdAt: 4, note: "invited" },
  { ...BEA, id: "token/invite-withdrawn", createdAt: 5, revoked: true },
  { ...BEA, id: "token/script", createdAt: 6 },
  { ...BEA, id: "token/ended", createdAt: 7, revoked: true },
  { id: "certificate/ann", user: "ann", createdAt: 8, note: "invited" },
  { id: "certificate/founder", revoked: true },
];
const nodes = [{ id: "n1" }, { id: "w1", owner: "user/bea" }, { id: "w2", owner: "user/cy" }];

const cluster = {
  revokeCredential: async () => ok({ index: 1 }),
  listCredentials: async () => ok(ListCredentialsResponse.fromPartial({ credentials })),
  listNodes: async () => ok(ListNodesResponse.fromPartial({ nodes })),
};

test.each([
  ["certificate/laptop", "cluster leave w1"],
  ["certificate/founder", "cluster leave NODE"],
  ["certificate/ann", ""],
  ["token/invite-used", "certs revoke laptop, token revoke script, cluster leave w1"],
  ["token/invite-unused", ""],
  ["token/invite-withdrawn", ""],
  ["token/script", ""],
])("revoking %s names the commands that end the remaining access", async (id, expected) => {
  const lines: string[] = [];

  await revokeCredential(cluster, id, { env: {}, err: (text) => lines.push(`${text}`) });

  const commands = lines.join("").match(/(?:certs|token|cluster) (?:revoke|leave) \w+/g) ?? [];
  expect(commands.join(", ")).toBe(expected);
});
