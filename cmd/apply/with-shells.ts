import type { Client, Schedule } from "../../engine/client/client.ts";
import type { Fields } from "../../engine/documents/document-error.ts";
import { eachJob, mapping } from "../../engine/documents/flows/each-job.ts";
import { FROM_CALLER_LABEL, INHERITED_VARIABLE } from "../../engine/model/jobs/here.ts";
import { isProxyVariable } from "../../engine/model/node/proxy-variables.ts";
import { type NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { ownUmask, withHere } from "../jobs/submit/here.ts";
import type { ApplyArgs } from "./apply.ts";
import { type NamedResource, subjectOf } from "./desired-resource.ts";
import { type DesiredFiles, withResources } from "./desired-set.ts";
import { schedules } from "./schedules.ts";

/** A job with `here` takes variables and the umask from a shell, and no file shows their change. */

type Shell = { readonly env: Readonly<Record<string, string>>; readonly umask: string };

/** A schedule as it reads in the shell that applied it last, and the names that differ in this one. */
type Kept = { readonly one: NamedResource; readonly value: unknown; readonly names: string[] };

/** The fields to which `withHere` adds. */
const ADDED_FIELDS = ["machine", "env", "umask", "labels"];
const READS_AT_ONCE = 16;

/** Applies `--keep-env`. `unanswered` is set if a shell differs, and no flag says which one counts. */
export async function withShells(
  client: Client,
  files: DesiredFiles,
  context: CommandContext<ApplyArgs>,
): Promise<{ readonly files: DesiredFiles; readonly unanswered: NlFailure | null }> {
  const { args } = context;
  if (!files.usesShell || args["renew-env"]) return { files, unanswered: null };
  const principal = `user/${orFail(await client.whoAmI()).user}`;
  const all = [...(files.sections.get(schedules)?.values() ?? [])].filter(({ resource }) =>
    resource.reviewed?.jobs.some(({ spec }) => spec.here !== ""),
  );
  const read = async (one: NamedResource): Promise<readonly Kept[]> => {
    const found = await client.getSchedule(one.name);
    const stored =
      !found.ok && found.error.code === "not_found" ? undefined : orFail(found).schedule;
    // The paths of a previous owner are nothing to keep.
    return stored?.principal === principal ? inStoredShell(one, stored, context) : [];
  };
  const differing: Kept[] = [];
  for (let from = 0; from < all.length; from += READS_AT_ONCE)
    differing.push(...(await Promise.all(all.slice(from, from + READS_AT_ONCE).map(read))).flat());
  const [first] = differing;
  if (!args["keep-env"]) return { files, unanswered: first ? question(first) : null };
  const kept = await Promise.all(differing.map(({ one, value }) => one.withValue(value)));
  return { files: withResources(files, kept), unanswered: null };
}

/** Names no value, because the address of a proxy can contain a password. */
const question = ({ one, names }: Kept): NlFailure =>
  nlFailure(
    "wrong_state",
    `${subjectOf(one)}: was applied from a shell with another ${names.join(", ")}`,
    "to keep the stored values, add --keep-env; to take those of this shell, add --renew-env",
  );

/** Empty if the stored shell gives the same schedule as the caller's. */
async function inStoredShell(
  one: NamedResource,
  stored: Schedule,
  { args, world }: CommandContext<ApplyArgs>,
): Promise<readonly Kept[]> {
  const shell = storedShell(one, stored, world.env);
  if (shell === null) return [];
  const bare = await eachJob(one.value, (job, path) => withoutAdded(job, at(one.asWritten, path)));
  const caller = { args, world: { env: shell.env, err: () => {} }, umask: shell.umask };
  const value = await withHere(bare, one.file, caller);
  const names = new Set<string>();
  await eachJob(value, (job, path) => {
    const [before, after] = [shellValues(job), shellValues(at(one.value, path))];
    for (const name of Object.keys({ ...before, ...after }))
      if (!Bun.deepEquals(before[name], after[name])) names.add(name);
    return job;
  });
  return names.size === 0 ? [] : [{ one, value, names: [...names].sort() }];
}

/**
 * Only a step lists what it has copied. What the file has written there tells nothing about the
 * earlier shell, so the caller's value stands in for it.
 */
function storedShell(
  { asWritten }: NamedResource,
  { definition }: Schedule,
  own: CommandContext["world"]["env"],
): Shell | null {
  const values = (definition?.jobs ?? []).flatMap(({ name, spec }) => {
    if (!spec?.here) return [];
    const listed = spec.labels[FROM_CALLER_LABEL]?.split(",");
    const step = at(asWritten, [spec.isFinally ? "finally" : "jobs", name]);
    const isCopied = (key: string, value: string): boolean =>
      !(key in shellValues(step)) && (value === "" || (listed?.includes(key) ?? true));
    return Object.entries({ ...spec.env, umask: spec.umask })
      .filter(([key]) => key === "umask" || INHERITED_VARIABLE.test(key) || isProxyVariable(key))
      .map(([key, value]) => ({ key, value, isCopied: isCopied(key, value) }));
  });
  if (values.length === 0) return null;
  const present: CommandContext["world"]["env"] = { ...own, umask: ownUmask() };
  const { umask = "", ...env } = Object.fromEntries([
    ...values.flatMap(({ key }) => (present[key] === undefined ? [] : [[key, present[key]]])),
    ...values.flatMap(({ key, value, isCopied }) => (isCopied ? [[key, value]] : [])),
  ]);
  return { env, umask };
}

const at = (value: unknown, path: readonly string[]): Fields =>
  mapping(path.reduce((outer, key) => mapping(outer)[key], value));

const shellValues = ({ env, umask }: Fields): Fields => ({
  ...mapping(env),
  ...(umask !== undefined && { umask }),
});

/** Keeps the order of the fields, because the source of a schedule is compared as text. */
function withoutAdded(job: Fields, written: Fields): Fields {
  const keys = Object.keys({ ...written, ...job }).filter((key) => key in job);
  return Object.fromEntries(
    keys.flatMap((key) => {
      if (!ADDED_FIELDS.includes(key)) return [[key, job[key]]];
      return key in written ? [[key, written[key]]] : [];
    }),
  );
}
