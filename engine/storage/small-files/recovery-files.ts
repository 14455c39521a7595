import { rmSync, statSync } from "node:fs";
import { utimes } from "node:fs/promises";
import { join } from "node:path";
import { orNull, succeeds } from "../../lib/result.ts";
import { makePrivate, syncPath } from "../node-files.ts";
import { replaceFile } from "./replace-file.ts";
import { tryReadFile } from "./try-read-file.ts";

/**
 * The files from which a server decides whether a recovered one has replaced it (ADR-0136).
 * A file that is missing or damaged stops no server.
 */

export type Recovery = { readonly formerStoreId: string; readonly atMillis: number };

export type Absences = {
  /** The periods around each start in which this server had no leader, oldest first. */
  readonly periods: readonly (readonly [fromMillis: number, untilMillis: number])[];
  /** The former store IDs of members that were recovered although this cluster was not lost. */
  readonly outlived: readonly string[];
};

export type AbsenceStore = {
  /** `presentAtMillis` is the time of the last write or touch. Null if there was none. */
  read(): (Absences & { readonly presentAtMillis: number }) | null;
  write(absences: Absences): void;
  touch(): void;
};

const RECOVERIES = "recoveries";

export const readRecoveries = (directory: string): readonly Recovery[] =>
  matches(join(directory, RECOVERIES), /^(\S+) (\d+)\n/gm).map(([, formerStoreId = "", at]) => ({
    formerStoreId,
    atMillis: Number(at),
  }));

/** Replaces the entry of an earlier attempt, which has not taken effect. */
export function addRecovery(directory: string, recovery: Recovery): void {
  const path = join(directory, RECOVERIES);
  const others = readRecoveries(directory).filter(
    ({ formerStoreId }) => formerStoreId !== recovery.formerStoreId,
  );
  const lines = [...others, recovery].map((one) => `${one.formerStoreId} ${one.atMillis}\n`);
  replaceFile(path, lines.join(""));
  makePrivate(path);
  syncPath(path);
}

export function absenceFile(directory: string): AbsenceStore {
  const path = join(directory, "absences");
  return {
    read: () =>
      orNull(() => ({
        presentAtMillis: Math.floor(statSync(path).mtimeMs),
        periods: matches(path, /^(\d+) (\d+)\n/gm).map(
          ([, from, until]) => [Number(from), Number(until)] as const,
        ),
        outlived: matches(path, /^outlived (\S+)\n/gm).map(([, storeId = ""]) => storeId),
      })),
    write({ periods, outlived }) {
      const lines = [...periods, ...outlived.map((storeId) => ["outlived", storeId])];
      const text = lines.map((words) => `${words.join(" ")}\n`).join("");
      // With an outdated file, the time from now on would count as an absence.
      if (!succeeds(() => replaceFile(path, text))) succeeds(() => rmSync(path));
    },
    touch: () => void utimes(path, new Date(), new Date()).catch(() => {}),
  };
}

export const supersededPath = (directory: string): string => join(directory, "superseded");

/** Why the node in this directory has yielded to a successor or to another copy; null if it has not. */
export const readSuperseded = (directory: string): string | null =>
  tryReadFile(supersededPath(directory)) || null;

/** If the disk is full, the next start asks the members again. */
export const markSuperseded = (directory: string, reason: string): void =>
  void succeeds(() => replaceFile(supersededPath(directory), reason));

export const unmarkSuperseded = (directory: string): void =>
  rmSync(supersededPath(directory), { force: true });

const matches = (path: string, line: RegExp): readonly RegExpExecArray[] => [
  ...(tryReadFile(path) ?? "").matchAll(line),
];
