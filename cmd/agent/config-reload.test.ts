import { expect, test } from "bun:test";
import type { Client } from "../../engine/client/client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import type { World } from "../cli/world.ts";
import { reloadEach } from "./config-reload.ts";

const client: Pick<Client, "reloadSettings"> = {
  reloadSettings: async (nodeId) =>
    nodeId === "zz"
      ? err(nlError("not_found", "there is no node zz", "nl node ls"))
      : ok({ nodeId, changed: ["slots"], waiting: [] }),
};

async function reload(...ids: string[]) {
  const printed = { out: [] as string[], err: [] as string[] };
  const world = {
    out: (text: string) => printed.out.push(text),
    err: (text: string) => printed.err.push(text),
    env: {},
    columns: 80,
  } as unknown as World;
  const args = { positionals: ids, jobCommand: [] };
  const code = await reloadEach(client, ids, { args, world });
  return { code, out: printed.out.join(""), err: printed.err.join("") };
}

test("successful reloads are reported even if another node fails", async () => {
  const { code, ...printed } = await reload("zz", "n1");

  expect(code).toBe(8);
  expect(printed.out).toContain("n1    slots    -");
  expect(printed.err).toStartWith("error: zz: there is no node zz\n");
  expect(await reload("zz")).toMatchObject({ code: 3, out: "" });
  expect(await reload("n1")).toMatchObject({ code: 0, err: "" });
});
