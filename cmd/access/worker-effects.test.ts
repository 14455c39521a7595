import { expect, test } from "bun:test";
import type { Client } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import type { World } from "../cli/world.ts";
import { reportPromotion } from "./worker-effects.ts";

test.each([
  ["", "", 1],
  ["admin", "", 0],
  ["", "submitter", 0],
])(
  "an admin certificate with the account %j and assigned role %j warns %i times",
  async (account, role, count) => {
    const nodes = [{ id: "w1", owner: "user/bea", labels: { "nl.account/user/bea": account } }];
    const client = {
      listNodes: async () => ok({ nodes }),
      listUsers: async () => ok({ users: [{ name: "bea", role }] }),
    } as unknown as Client;
    const warnings: string[] = [];
    const world = { env: {}, err: (text: string) => warnings.push(text) } as unknown as World;

    await reportPromotion(client, "bea", world);

    expect(warnings.filter((text) => text.includes("personal worker w1"))).toHaveLength(count);
  },
);
