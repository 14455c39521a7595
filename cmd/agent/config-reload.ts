import type { Client, Node } from "../../engine/client/client.ts";
import { ERROR_CODES, type NlError } from "../../engine/model/error-code.ts";
import { differingSettings } from "../../engine/model/node/server-settings.ts";
import { SHARED_SETTINGS, sharedName } from "../../engine/model/node/shared-settings.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { EXIT_PARTLY_FAILED, reportError } from "../cli/report-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { reportOutdatedServers } from "../cluster/outdated-servers.ts";
import { usingClient } from "../connection/with-client.ts";
import { outputFormat, type Printing, printRows } from "../print/print.ts";

export const configReload = command({
  name: "reload",
  summary: "Reload the configuration of running nodes and report what needs a restart",
  operation: "Upkeep.ReloadSettings",
  examples: ["nl config reload", "nl config reload n1"],
  positionals: { name: "[NODE...]", min: 0, max: 64 },
  run: usingClient(async (client, { args, world }) => {
    const named = args.positionals;
    // A named node can reload without a leader.
    const answer = await client.listNodes({ stale: named.length > 0 });
    const before = answer.ok ? answer.value.nodes : [];
    const listed = named.length > 0 ? [] : orFail(answer).nodes;
    // A personal worker has only the settings that its owner gave it.
    const known = listed.filter(({ owner }) => !owner);
    const unreachable = known.filter(({ liveness }) => liveness !== "alive");
    for (const { id } of unreachable)
      world.err(`! ${id} is unreachable: it will read its configuration when it starts\n`);
    const there = known.filter((node) => !unreachable.includes(node)).map(({ id }) => id);
    const changes = new Map<string, readonly string[]>();
    const reloadSettings: Client["reloadSettings"] = async (id) => {
      const answer = await client.reloadSettings(id);
      const names = answer.ok
        ? answer.value.changed.filter((name) => sharedName(name) in SHARED_SETTINGS)
        : [];
      if (names.length > 0) changes.set(id, names);
      return answer;
    };
    const context = { args, world };
    const exitCode = await reloadEach({ reloadSettings }, [...named, ...there], context);
    if (changes.size === 0) return exitCode;
    const isSource = ({ id }: Node): boolean => changes.has(id);
    const isPublished = (now: Node): boolean =>
      before.some((old) => old.id === now.id && differingSettings(old, now).length > 0);
    const names = [...changes.values()].flat();
    await reportOutdatedServers(client, { isSource, isPublished, names }, context);
    return exitCode;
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
  for (const error of errors) reportError(error, context.world, outputFormat(context.args));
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
