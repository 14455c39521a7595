import { isUtf8 } from "node:buffer";
import { lstatSync, readdirSync, readlinkSync, type Stats } from "node:fs";
import { basename, dirname, join } from "node:path";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { describeSystemError } from "../cli/fs-failure.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { isRepositoryRoot, type Repository, readRepository } from "./git-repository.ts";
import {
  type IgnoreRules,
  isIgnored,
  parseIgnoreRules,
  within,
  withoutIgnoreAll,
} from "./ignore-rules.ts";
import { isDataDirectory, ownFiles } from "./own-data.ts";
import { readSmallFile } from "./read-small-file.ts";

export type Listing = {
  /** Files, links and empty directories (with a trailing slash), relative and sorted. */
  readonly names: readonly string[];
  /** The same entries, each as it was when it was listed. */
  readonly files: readonly ListedFile[];
  /** Entries that an ignore rule or being `.git` excludes; a directory counts once. */
  readonly ignored: readonly string[];
  /** Links whose relative target is outside the directory. */
  readonly outwardLinks: readonly string[];
  /** What is left out for any other reason. */
  readonly omitted: readonly Omission[];
};

export type ListedFile = { readonly name: string; readonly stats: Stats };

type Omission = { readonly name: string; readonly reason: string };

export type ListOptions = {
  readonly env: World["env"];
  /** Paths of the certificates in use, by which copies of their keys are recognised. */
  readonly certificates: readonly string[];
  /** Leaves out files that are known not to be nl's own data. */
  readonly suspects?: (files: readonly ListedFile[]) => readonly ListedFile[];
};

const OWN_DATA = "nl's own data";

/** Directories are absolute and end in a slash throughout this file. */
type Scope = { readonly repository: Repository; readonly rules: readonly IgnoreRules[] };

type Entry = { readonly path: string; readonly stats: Stats };

/** Decides what an upload contains. `path` is absolute and has no symbolic links. */
export function directoryFiles(path: string, options: ListOptions): Listing {
  const { env } = options;
  const top = join(path, "/");
  const { scope, isIgnoredItself } = findIgnoreScope(top, env);
  const list = (rules: readonly IgnoreRules[]): Listing => {
    const walk = new Walk(top, env);
    walk.directory(top, { ...scope, rules }, false);
    return walk.listing(options);
  };
  // Outer rules such as `*.o` or `lib/` describe exactly what an ignored directory holds. Once the
  // user names it, they only keep out dotfiles such as `.env`.
  const relaxed = (): readonly IgnoreRules[] =>
    scope.rules.map((rules) =>
      rules.base === top ? rules : { ...withoutIgnoreAll(rules, top), onlyDotfiles: true },
    );
  const listing = list(isIgnoredItself ? relaxed() : scope.rules);
  // `dist/*`, or `*` in dist/.gitignore, is another way to ignore dist.
  const isEmptied =
    !isRepositoryRoot(top) &&
    listing.names.every((name) => basename(name).startsWith(".")) &&
    scope.rules.some((rules) => withoutIgnoreAll(rules, top) !== rules);
  return isEmptied ? list(relaxed().map((rules) => withoutIgnoreAll(rules, top))) : listing;
}

/** `/`, `/a/` and `/a/b/` for `/a/b/`. */
export const lineage = (directory: string): readonly string[] =>
  [...directory.matchAll(/\//g)].map(({ index }) => directory.slice(0, index + 1));

/** The rules from the root of the enclosing repository, if there is one, down to `top`. */
function findIgnoreScope(
  top: string,
  env: World["env"],
): { scope: Scope; isIgnoredItself: boolean } {
  const root = lineage(top).findLast(isRepositoryRoot) ?? top;
  let scope = enter(root, null, env);
  let isIgnoredItself = false;
  for (const directory of lineage(top).filter(({ length }) => length > root.length)) {
    isIgnoredItself ||= isIgnored(scope.rules, directory.slice(0, -1), true);
    scope = enter(directory, scope, env);
  }
  return { scope, isIgnoredItself };
}

/** A nested repository or submodule has rules of its own. */
function enter(directory: string, outer: Scope | null, env: World["env"]): Scope {
  const inherited = isRepositoryRoot(directory) ? null : outer;
  const repository = inherited?.repository ?? readRepository(directory, env);
  const text = readSmallFile(`${directory}.gitignore`);
  const own = parseIgnoreRules(text, directory, repository.ignoreCase);
  const outerRules = (inherited ?? repository).rules.map((rules) => within(rules, directory));
  return { repository, rules: [...outerRules, ...own] };
}

class Walk {
  readonly #files: ListedFile[] = [];
  readonly #ignored: string[] = [];
  readonly #outwardLinks: string[] = [];
  readonly #omitted: Omission[] = [];
  readonly #top: string;
  readonly #env: World["env"];

  constructor(top: string, env: World["env"]) {
    this.#top = top;
    this.#env = env;
  }

  listing({ certificates, suspects = (all) => all }: ListOptions): Listing {
    const examined = suspects(this.#files.filter(({ stats }) => stats.isFile()));
    const own = ownFiles(
      this.#top,
      examined.map(({ name }) => name),
      certificates,
    );
    const files = this.#files
      .filter(({ name }) => !own.has(name))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    return {
      names: files.map(({ name }) => name),
      files,
      ignored: this.#ignored,
      outwardLinks: this.#outwardLinks,
      omitted: [...this.#omitted, ...[...own].sort().map((name) => ({ name, reason: OWN_DATA }))],
    };
  }

  /** In an ignored directory only tracked files count. Returns the number of its entries. */
  directory(directory: string, scope: Scope, isInIgnored: boolean): number {
    // Latin-1 keeps the bytes of each name, and sorts by them.
    const entries = readdirSync(directory, "latin1");
    for (const name of entries.sort()) this.#entry(pathIn(directory, name), scope, isInIgnored);
    return entries.length;
  }

  #entry(exact: string | Buffer, scope: Scope, isInIgnored: boolean): void {
    const path = exact.toString();
    const stats = lstatSync(exact, { throwIfNoEntry: false });
    if (stats === undefined) return; // Deleted a moment ago.
    const isTracked = scope.repository.tracked.has(path);
    // No rule applies to a tracked file, and most files are tracked.
    const isExempt = isTracked && !stats.isDirectory();
    const isMatched = (): boolean =>
      isInIgnored || isIgnored(scope.rules, path, stats.isDirectory());
    const matches = !isExempt && isMatched();
    if (path.endsWith("/.git") || (matches && !isTracked)) this.#ignored.push(this.#nameOf(path));
    else if (typeof exact !== "string") this.#notUtf8(path, "name", isMatched);
    else if (stats.isDirectory()) this.#subdirectory({ path, stats }, scope, matches);
    else if (stats.isSymbolicLink()) this.#link({ path, stats }, isMatched);
    else if (stats.isFile()) this.#add({ path, stats });
    else this.#omit(path, "a socket, FIFO or device");
  }

  #subdirectory({ path, stats }: Entry, outer: Scope, matches: boolean): void {
    const directory = `${path}/`;
    try {
      if (isDataDirectory(directory)) this.#omit(directory, OWN_DATA);
      else {
        const scope = enter(directory, outer, this.#env);
        const isNested = scope.repository !== outer.repository;
        if (this.directory(directory, scope, matches && !isNested) === 0)
          this.#empty(directory, stats);
      }
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== "EACCES") throw cause;
      this.#omit(directory, describeSystemError(cause));
    }
  }

  #empty(directory: string, stats: Stats): void {
    this.#add({ path: directory, stats });
    if (!isSubmodule(directory)) return;
    this.#omit(`${directory}*`, "the submodule is not initialized: git submodule update --init");
  }

  #link({ path, stats }: Entry, isMatched: () => boolean): void {
    const target = readlinkSync(path, "buffer");
    if (isUtf8(target)) {
      if (join(dirname(this.#nameOf(path)), `${target}/`).startsWith("../"))
        this.#outwardLinks.push(this.#nameOf(path));
      this.#add({ path, stats });
    } else this.#notUtf8(path, "target", isMatched);
  }

  /** Throws unless an ignore rule matches. Here, a rule also excludes a tracked file. */
  #notUtf8(path: string, part: "name" | "target", isMatched: () => boolean): void {
    if (!isMatched()) {
      throw nlFailure(
        "invalid_argument",
        `upload: ${cleanLine(path)} cannot be sent: its ${part} is not UTF-8`,
        "rename it, list it in .gitignore with * for the invalid bytes, or upload a tar archive",
      );
    }
    this.#omit(path, `the ${part} is not UTF-8`);
  }

  #add({ path, stats }: Entry): void {
    this.#files.push({ name: this.#nameOf(path), stats });
  }

  #omit(path: string, reason: string): void {
    this.#omitted.push({ name: this.#nameOf(path), reason });
  }

  #nameOf(path: string): string {
    return path.slice(this.#top.length);
  }
}

/** Bytes only if the name is not UTF-8, because a buffer for each entry slows a large listing. */
function pathIn(directory: string, latin1Name: string): string | Buffer {
  if (/^\p{ASCII}*$/u.test(latin1Name)) return directory + latin1Name;
  const bytes = Buffer.concat([Buffer.from(directory), Buffer.from(latin1Name, "latin1")]);
  return isUtf8(bytes) ? bytes.toString() : bytes;
}

function isSubmodule(directory: string): boolean {
  const root = lineage(directory).findLast(isRepositoryRoot) ?? directory;
  const paths = readSmallFile(`${root}.gitmodules`).matchAll(/^\s*path\s*=\s*"?(.+?)"?\s*$/gm);
  return [...paths].some(([, path]) => `${root}${path}/` === directory);
}
