import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const LINKED = ["node_modules", ".bun"];
const OMITTED = ["dist", ".git"];

/** A copy of the project in a temporary directory, so that edits during a run change no result. */
export class TreeCopy {
  readonly #directory = realpathSync(mkdtempSync(join(tmpdir(), "nl-cond-")));
  readonly #onExit = (): void => this.remove();
  #count = 0;
  readonly root = join(this.#directory, "tree");

  constructor(original: string) {
    process.on("exit", this.#onExit);
    // Some tests run tasks under another account.
    chmodSync(this.#directory, 0o755);
    mkdirSync(this.root);
    for (const name of readdirSync(original).filter((one) => !OMITTED.includes(one))) {
      const [from, to] = [join(original, name), join(this.root, name)];
      if (LINKED.includes(name)) symlinkSync(from, to);
      else cpSync(from, to, { recursive: true, verbatimSymlinks: true });
    }
  }

  /** An empty directory next to the copy. Its path is short, because tests create sockets in it. */
  createDirectory(): string {
    const path = join(this.#directory, String(this.#count++));
    mkdirSync(path);
    chmodSync(path, 0o1777);
    return path;
  }

  remove(): void {
    process.off("exit", this.#onExit);
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 5 });
  }
}
