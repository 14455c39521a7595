import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { dirname, join } from "node:path";
import { tryParseJson } from "../../engine/lib/text/try-parse-json.ts";
import { replaceDurably } from "../../engine/storage/small-files/replace-durably.ts";
import { ownUser } from "../agent/settings/account-flags.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { shellWord } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { dataRoot } from "../data-root/data-root.ts";
import type { Fields } from "../schedules/crontab/read-crontab.ts";
import type { ClusterFlags } from "./cluster-flags.ts";
import type { Measurement } from "./probe.ts";

/** A line as it was last applied. `text` has no prefix. */
export type AppliedLine = {
  readonly prefix: string;
  readonly text: string;
  readonly fields: Fields;
  /** When its schedule got these fields. A schedule that is older comes from a backup. */
  readonly updatedAt: number;
};

/** What `nl crontab adopt` has saved for this account and machine. */
export type Adoption = {
  readonly format: 1;
  readonly cluster: ClusterFlags;
  /** The directory of the local cluster or joined node that runs the lines. Empty if unknown. */
  readonly runner: string;
  readonly measurement: Measurement;
  /** By the name of the schedule. */
  readonly lines: Readonly<Record<string, AppliedLine>>;
  /** When a synchronization has removed each of these schedules, for `nl status`. */
  readonly removed?: Readonly<Record<string, number>>;
};

/** A crontab belongs to one machine, and several machines may share a home directory. */
export const adoptionDirectory = ({ HOME, XDG_DATA_HOME }: World["env"]): string =>
  join(dirname(dataRoot(undefined, { HOME, XDG_DATA_HOME })), "crontab", hostname());

/** Every schedule of this project that has no line is removed, so two crontabs must never share it. */
export function crontabProject(): string {
  const name = `crontab-${ownUser().name}-${hostname()}`;
  const valid = name.replaceAll(/[^\w.-]/g, "-").slice(0, 54);
  return valid === name ? name : `${valid}-${Bun.hash.crc32(name).toString(16)}`;
}

const adoptionFile = (directory: string): string => join(directory, "adoption.json");

/** Null if there is none. Throws if it is damaged. */
export function readAdoption(directory: string): Adoption | null {
  const path = adoptionFile(directory);
  if (!existsSync(path)) return null;
  const read: Partial<Adoption> = Object(tryParseJson(readFileSync(path, "utf8")));
  if (read.format === 1) return read as Adoption;
  const hint = `rm ${shellWord(path)}, then run nl crontab adopt`;
  throw nlFailure("refused", `${path} is damaged`, hint);
}

export function saveAdoption(directory: string, adoption: Adoption): void {
  saveFile(adoptionFile(directory), `${JSON.stringify(adoption, null, 2)}\n`);
}

/** The file survives a power cut, because the lines cannot start without it. */
export function saveFile(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  replaceDurably(path, text);
}
