import type { Client } from "../../engine/client/client.ts";
import { JOB_STATES } from "../../engine/model/jobs/run-facts.ts";
import { TASK_SIGNALS } from "../../engine/model/jobs/task-signals.ts";
import { readContexts } from "../connection/contexts.ts";
import { FORMATS } from "../print/print.ts";
import { type CommandNode, isHidden, type NlCommand, resolve } from "./command.ts";
import { findCommand } from "./find-command.ts";

const IDS_MAX = 50;

type ClusterQuery = (
  work: (client: Client) => Promise<readonly string[]>,
) => Promise<readonly string[]>;

/** Candidates for the last word. Returns none if the words before it are invalid. */
export async function completions(
  root: CommandNode,
  words: readonly string[],
  query: ClusterQuery,
): Promise<readonly string[]> {
  const last = words.at(-1) ?? "";
  const before = words.slice(0, -1);
  try {
    const { command, leaf, path } = await findCommand(root, before);
    const found =
      leaf === null
        ? await namesIn(command)
        : await candidateWords(leaf, {
            last,
            previous: before.at(-1) ?? "",
            group: path[1] ?? "",
            query,
          });
    return found.filter((word) => word.startsWith(last));
  } catch {
    // An error message would appear in the middle of the line that the user is typing.
    return [];
  }
}

async function namesIn({ subCommands = {} }: CommandNode): Promise<readonly string[]> {
  const entries = Object.entries(await resolve(subCommands));
  return entries.flatMap(([name, entry]) => (isHidden(entry) ? [] : [name]));
}

type Cursor = {
  readonly last: string;
  readonly previous: string;
  /** The first word of the command. */
  readonly group: string;
  readonly query: ClusterQuery;
};

async function candidateWords(
  leaf: NlCommand,
  { last, previous, group, query }: Cursor,
): Promise<readonly string[]> {
  const args = Object.entries(leaf.args);
  const isPrevious = ([name, definition]: (typeof args)[number]): boolean => {
    const aliases = definition.alias ?? [];
    return previous === `--${name}` || aliases.some((alias) => previous === `-${alias}`);
  };
  const [flag, definition] = args.find(isPrevious) ?? [];
  if (flag !== undefined && Object.hasOwn(VALUES, flag)) return VALUES[flag]?.(query, last) ?? [];
  if (definition !== undefined && definition.type !== "boolean") return [];
  if (last.startsWith("-")) return args.map(([name]) => `--${name}`);
  const [kind = ""] = leaf.strict.positionals.name.split(/[^A-Z]/);
  const thing = Object.hasOwn(NAMED, kind) ? NAMED[kind] : NAMED[`${group} ${kind}`];
  return thing?.(query, last) ?? [];
}

type Words = (
  query: ClusterQuery,
  prefix: string,
) => readonly string[] | Promise<readonly string[]>;

const contextNames = (): readonly string[] => Object.keys(readContexts(process.env).contexts);

/** Candidates for the value of a flag. */
const VALUES: Readonly<Record<string, Words>> = {
  state: () => JOB_STATES,
  output: () => FORMATS,
  signal: () => TASK_SIGNALS,
  context: contextNames,
  node: (query) => query(nodeNames),
  type: (query) => query(templateNames),
  flow: (query) => query(flowNames),
};

/** Candidates for a positional argument, by its name in the usage line. NAME depends on the group. */
const NAMED: Readonly<Record<string, Words>> = {
  CONTEXT: contextNames,
  ID: (query, prefix) => query((client) => jobIds(client, prefix)),
  NODE: (query) => query(nodeNames),
  FLOW: (query) => query(flowNames),
  "schedule NAME": (query) => query(scheduleNames),
  "template NAME": (query) => query(templateNames),
};

async function flowNames(client: Client): Promise<readonly string[]> {
  const listed = await client.listFlows("");
  return listed.ok ? listed.value.flows.map(({ id }) => id) : [];
}

async function scheduleNames(client: Client): Promise<readonly string[]> {
  const listed = await client.listSchedules({ definitionsOnly: true });
  return listed.ok
    ? listed.value.schedules.flatMap(({ definition }) => definition?.name ?? [])
    : [];
}

async function templateNames(client: Client): Promise<readonly string[]> {
  const listed = await client.listTemplates();
  return listed.ok ? listed.value.templates.map(({ name }) => name) : [];
}

/** The ids of the newest jobs or, if none matches, of an older job with this prefix. */
async function jobIds(client: Client, prefix: string): Promise<readonly string[]> {
  const listed = await client.listJobs({ limit: IDS_MAX, stale: true });
  const ids = listed.ok ? listed.value.jobs.map(({ id }) => id) : [];
  if (prefix === "" || ids.some((id) => id.startsWith(prefix))) return ids;
  const found = await client.getJob(prefix, { stale: true });
  return found.ok ? [found.value.job?.id ?? ""] : [];
}

async function nodeNames(client: Client): Promise<readonly string[]> {
  const listed = await client.listNodes({ stale: true });
  return listed.ok ? listed.value.nodes.map(({ id }) => id) : [];
}
