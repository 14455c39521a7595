import { basename, join } from "node:path";
import type { History, Night } from "./history.ts";
import { filesIn, WorkDirectory } from "./work-directory.ts";

/** What sh did in one night. The lists have the names of the matches that were there at its end. */
export type ShellNight = {
  /** After the retry, and after the repair. */
  readonly completesAtOnce: boolean;
  readonly completes: boolean;
  /** The last attempt wrote them, or moved them in. */
  readonly written: readonly string[];
  /** Only earlier attempts of this night did. */
  readonly leftByRun: readonly string[];
  /** Only the failed nights and trials since the last success did. */
  readonly leftByOthers: readonly string[];
  /** Those of `leftByOthers` that a failed night wrote, unlike those of a trial that succeeded. */
  readonly leftByFailures: readonly string[];
  /** The first of those nights already found matches. */
  readonly isArchive: boolean;
};

/** The nights since the last regular success, with the names that they and their failures wrote. */
type Undelivered = {
  readonly isArchive: boolean;
  readonly names: string[];
  readonly failedNames: string[];
};

const WRITING_CALLS = "trace=/^(open|creat|rename)";

/** Runs a history without nl. strace shows which files each attempt wrote. */
export async function runUnderSh(path: string, history: History): Promise<readonly ShellNight[]> {
  const directory = new WorkDirectory(path, history);
  const nights: ShellNight[] = [];
  const seenRows = new Set<string>();
  let undelivered: Undelivered | undefined;
  for (const [at, night] of history.nights.entries()) {
    directory.begin(at + 1, night);
    undelivered ??= { isArchive: directory.matches().length > 0, names: [], failedNames: [] };
    const { attempts, files, ...ends } = await runNight(path, history, night);
    const [written = [], ...earlier] = attempts.toReversed();
    const present = (names: readonly string[], except: readonly string[] = []) =>
      [...files.keys()].filter((name) => names.includes(name) && !except.includes(name)).sort();
    nights.push({
      ...ends,
      written: present(written),
      leftByRun: present(earlier.flat(), written),
      leftByOthers: present(undelivered.names, attempts.flat()),
      leftByFailures: present(undelivered.failedNames, attempts.flat()),
      isArchive: undelivered.isArchive,
    });
    undelivered.names.push(...attempts.flat());
    if (!ends.completes) undelivered.failedNames.push(...attempts.flat());
    if (!ends.completes || night.isTrial) continue;
    undelivered = undefined;
    for (const row of [...files.values()].flat()) seenRows.add(row);
  }
  const lost = directory.rows.filter((row) => !seenRows.has(row));
  if (lost.length > 0) throw new Error(`the script loses ${lost.join(", ")} under sh`);
  return nights;
}

async function runNight(cwd: string, history: History, { isTrial, isRepaired }: Night) {
  const env = { PATH: process.env["PATH"], NL_PARAM_target: isTrial ? "scratch" : "table" };
  const succeeds = async (...command: string[]): Promise<boolean> =>
    (await Bun.spawn(command, { cwd, env, stdout: "ignore" }).exited) === 0;
  const attempts: (readonly string[])[] = [];
  const write = async (): Promise<boolean> => {
    const flags = ["-fqqy", "--seccomp-bpf", "--successful-only", "-e", WRITING_CALLS];
    const hasSucceeded = await succeeds("strace", ...flags, "-o", "trace", "sh", "write.sh");
    attempts.push(writtenNames(await Bun.file(join(cwd, "trace")).text()));
    return hasSucceeded;
  };
  const load = async (): Promise<boolean> => history.isAlone || (await succeeds("sh", "load.sh"));
  const isWrittenAtOnce = (await write()) || (history.hasRetry === true && (await write()));
  const isWritten = isWrittenAtOnce || (isRepaired === true && (await write()));
  const files = filesIn(cwd);
  const isLoaded = isWritten && (await load());
  const completes = isLoaded || (isWritten && isRepaired === true && (await load()));
  return { attempts, files, completesAtOnce: isWrittenAtOnce && isLoaded, completes };
}

const writtenNames = (trace: string): readonly string[] =>
  trace.split("\n").flatMap((line) => {
    const opened = /(?:O_WRONLY|O_RDWR|creat\().* = \d+<.*\/(?:out|rare)\/(.*)>$/.exec(line);
    const path = (opened ?? /rename.*"(.*)"/.exec(line))?.[1];
    return path === undefined ? [] : basename(path);
  });
