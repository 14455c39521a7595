import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { printValue } from "../print/print-value.ts";

export const ui = command({
  name: "ui",
  summary: "Print a login URL for the web dashboard",
  operation: "Access.CreateLogin",
  examples: ["nl ui"],
  run: usingClient(async (client, { invocation, world }) => {
    const { url, expiresAt } = orFail(await client.createLogin());
    const data = { url, expiresAt: new Date(expiresAt).toISOString() };
    printValue(url, data, { invocation, world });
    world.err("this link works once and expires in two minutes\n");
    return 0;
  }),
});
