import { existsSync } from "node:fs";
import { basename, dirname, isAbsolute, join } from "node:path";
import type { World } from "../../cli/world.ts";
import type { StoredResource } from "../desired-resource.ts";
import { DOCUMENT_NAME } from "../input-files.ts";
import { directoryNames, fileNames, inputNames, type PathNames } from "./path-names.ts";

type Inputs = { readonly files: readonly string[]; readonly directories: readonly string[] };

type Applied = {
  readonly project: string | undefined;
  /** Whether the files define this name. */
  readonly defines: (name: string) => boolean;
};

type Sourced = StoredResource & { readonly origin: string };

/** Relates the files of one command to the origins of stored schedules (ADR-0190). */
export class FileOrigins {
  readonly #files: ReadonlyMap<string, PathNames>;
  readonly #fileNames: ReadonlySet<string>;
  readonly #directoryNames: ReadonlySet<string>;
  readonly #aliases = new Map<string, readonly string[]>();

  constructor({ files, directories }: Inputs, env: World["env"]) {
    this.#files = new Map(files.map((file) => [file, inputNames(file, env)]));
    this.#fileNames = new Set([...this.#files.values()].flatMap(({ all }) => all));
    this.#directoryNames = new Set(directories.flatMap((one) => directoryNames(one, env).all));
  }

  /** What a schedule of this file stores. A fork keeps the remote that the schedule already has. */
  originOf(file: string, stored = ""): string | undefined {
    const { all = [] } = this.#files.get(file) ?? {};
    return !isAbsolute(stored) && all.includes(stored) ? stored : all[0];
  }

  /** The names of the stored schedules that came from these files or directories. */
  ownAmong(stored: Iterable<StoredResource>, { project, defines }: Applied): ReadonlySet<string> {
    const candidates = [...stored].filter(
      (one): one is Sourced =>
        one.origin !== undefined && (project === undefined || (one.project ?? project) === project),
    );
    const renamed = new Set(
      candidates.flatMap(({ name, origin }) =>
        defines(name) && this.#wasRenamed(origin) ? origin : [],
      ),
    );
    const members = candidates.filter((one) => project !== undefined && one.project === project);
    const own = [
      ...candidates.filter(({ origin }) => renamed.has(origin) || this.#isNamed(origin)),
      ...this.#ofOtherCopies(members),
    ];
    return new Set(own.map(({ name }) => name));
  }

  /** A directory also stands for the files that were deleted from it. */
  #isNamed(origin: string): boolean {
    return this.#aliasesOf(origin).some(
      (name) =>
        this.#fileNames.has(name) ||
        (this.#directoryNames.has(dirname(name)) && DOCUMENT_NAME.test(basename(name))),
    );
  }

  /** Whether it was next to one of the files, and no longer exists. */
  #wasRenamed(origin: string): boolean {
    if (this.#isNamed(origin)) return false;
    const directories = this.#aliasesOf(origin).map((name) => dirname(name));
    return [...this.#files].some(
      ([file, { all }]) =>
        directories.includes(dirname(all[0] ?? "")) &&
        !existsSync(join(dirname(file), basename(origin))),
    );
  }

  /** Outside its repository, a file of a project is known by its name, wherever the project is. */
  #ofOtherCopies(members: readonly Sourced[]): readonly Sourced[] {
    const repositories = new Set([...this.#files.values()].flatMap((one) => one.repositories));
    const names = new Set([...this.#fileNames].map((name) => basename(name)));
    const outside = members.filter(
      ({ origin }) => ![...repositories].some((root) => origin.startsWith(`${root}/`)),
    );
    const same = outside.filter(({ origin }) => names.has(basename(origin)));
    if (this.#directoryNames.size === 0) return same;
    const directories = new Set(same.map(({ origin }) => dirname(origin)));
    return outside.filter(({ origin }) => directories.has(dirname(origin)));
  }

  /** A stored path can have links, or lie in a repository that has since got a remote. */
  #aliasesOf(origin: string): readonly string[] {
    return this.#aliases.getOrInsertComputed(origin, () => [
      origin,
      ...(isAbsolute(origin) ? fileNames(origin, {}).all : []),
    ]);
  }
}
