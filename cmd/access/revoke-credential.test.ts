import { expect, test } from "bun:test";
import type { Client } from "../../engine/client/client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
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
