import { command } from "../command.ts";
import { orFail } from "../nl-failure.ts";
import { printWord } from "../print-word.ts";
import { withClient } from "../with-client.ts";

export const ui = command({
  name: "ui",
  summary: "Print a login URL for the web dashboard",
  examples: ["nl ui"],
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      const { url, expiresAt } = orFail(await client.createLogin());
      const data = { url, expiresAt: new Date(expiresAt).toISOString() };
      printWord(url, data, { invocation, world });
      world.err("this link works once and expires in two minutes\n");
      return 0;
    }),
});
