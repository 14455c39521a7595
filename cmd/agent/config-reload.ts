import type { Client } from "../../engine/client/client.ts";
import { ERROR_CODES, type NlError } from "../../engine/model/error-code.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { EXIT_PARTLY_FAILED, reportError } from "../cli/report-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { outputFormat, type Printing, printRows } from "../print/print.ts";

export const configReload = command({
  name: "reload",
  summary: "Reload the configuration of running nodes and report what needs a restart",
  operation: "Upkeep.ReloadSettings",
  examples: ["nl config reload", "nl config reload n1"],
  positionals: { name: "[NODE...]", min: 0, max: 64 },
  run: usingClient(async (client, { invocation, world }) => {
    const named = invocation.positionals;
    const listed = named.length > 0 ? [] : orFail(await client.listNodes()).nodes;
    // A personal worker has only the settings that its owner gave it.
    const known = listed.filter(({ owner }) => !owner);
    const unreachable = known.filter(({ liveness }) => liveness !== "alive");
    for (const { id } of unreachable)
      world.err(`! ${id} is unreachable: it will read its configuration when it starts\n`);
    const there = known.filter((node) => !unreachable.includes(node)).map(({ id }) => id);
    return reloadEach(client, [...named, ...there], { invocation, world });
  }),
});

/** Reloads every node, reports errors after the successful results, and returns the exit code. */
export async function reloadEach(
  client: Pick<Client, "reloadSettings">,
  ids: readonly string[],
  context: CommandContext,
): Promise<number> {
  const rows: Row[] = [];
  const errors: NlError[] = [];
  for (const id of ids) {
    const answer = await client.reloadSettings(id);
    if (answer.ok) {
      const { nodeId, changed, waiting } = answer.value;
      rows.push({ node: nodeId, changed, waiting });
    } else if (ids.length === 1) errors.push(answer.error);
    else errors.push({ ...answer.error, message: `${id}: ${answer.error.message}` });
  }
  if (rows.length > 0 || errors.length === 0) printRows(rows, PRINTING, context);
  for (const error of errors) reportError(error, context.world, outputFormat(context.invocation));
  const [first] = errors;
  if (first === undefined) return 0;
  return rows.length > 0 ? EXIT_PARTLY_FAILED : ERROR_CODES[first.code].exit;
}

type Row = {
  readonly node: string;
  readonly changed: readonly string[];
  readonly waiting: readonly string[];
};

const PRINTING: Printing<Row> = {
  columns: [
    { title: "NODE", value: ({ node }) => node },
    { title: "CHANGED", value: ({ changed }) => changed.join(" ") || "-" },
    { title: "AFTER A RESTART", value: ({ waiting }) => waiting.join(" ") || "-" },
  ],
  name: ({ node }) => node,
};
