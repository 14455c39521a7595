import { copyFileSync, existsSync, linkSync, renameSync, rmSync, statSync } from "node:fs";
import { machineName } from "../../agent/service-unit.ts";

/** The binary that a node ran before a change. It exists until the change is kept or undone. */
export class PreviousBinary {
  readonly #program: string;
  readonly #path: string;
  readonly #partial: string;

  /** Nodes of several directories and machines can share `program`. */
  constructor(program: string, directory: string) {
    this.#program = program;
    this.#path = `${program}.previous.${Bun.hash(machineName() + directory).toString(36)}`;
    this.#partial = `${this.#path}.partial`;
  }

  get exists(): boolean {
    return existsSync(this.#path);
  }

  /** Keeps the binary of an unfinished change, which is the last that is known to work. */
  save(running: string | null): void {
    const source = running ?? this.#program;
    if (this.exists || !existsSync(source)) return;
    rmSync(this.#partial, { force: true });
    const installed = statSync(this.#program, { throwIfNoEntry: false });
    if (statSync(source).ino === installed?.ino) linkSync(this.#program, this.#partial);
    else copyFileSync(source, this.#partial);
    renameSync(this.#partial, this.#path);
  }

  reinstall(): void {
    rmSync(this.#partial, { force: true });
    linkSync(this.#path, this.#partial);
    renameSync(this.#partial, this.#program);
  }

  remove(): void {
    for (const path of [this.#partial, this.#path]) rmSync(path, { force: true });
  }
}
