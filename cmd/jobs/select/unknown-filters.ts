import type { Client } from "../../../engine/client/client.ts";
import { unknownUserWarnings, unknownWarning } from "../../cli/name-notes.ts";
import type { SelectionArgs } from "./selection.ts";

/** The nearest name is searched among this many of the newest jobs. */
const JOBS_MAX = 200;

/** Distinguishes a selection that has nothing to change from one with a mistyped name. */
export async function unknownFilterWarnings(client: Client, args: SelectionArgs): Promise<string> {
  const [name, owner] = [args.name ?? null, args.owner ?? null];
  const ofOwner = await unknownUserWarnings(client, owner ? [owner.replace(/^user\//, "")] : []);
  return (name ? await unknownJobWarning(client, name) : "") + ofOwner;
}

async function unknownJobWarning(client: Client, name: string): Promise<string> {
  const named = await client.listJobs({ name, limit: 1 });
  if (!named.ok || named.value.jobs.length > 0 || named.value.nextCursor !== "") return "";
  const newest = await client.listJobs({ limit: JOBS_MAX });
  return unknownWarning(
    "job",
    name,
    newest.ok ? newest.value.jobs.flatMap(({ spec }) => spec?.name || []) : [],
  );
}
