import * as fs from "node:fs";
import { dirname, join } from "node:path";
import type { SeededRng } from "../../engine/raft/testing/chaos.ts";
import { run } from "../faults/loop-disk.ts";
import { toolPath } from "../support/requirements.ts";

export type Entry = { readonly name: string; readonly stats: fs.Stats };

/** The name of the built `probe.c` in every project. */
export const PROBE = "probe";

const DIRECTORIES = ["", "a/", "a/b/", "a/b/c/", "a/d/", "e f/", "e f/ü/", "g/", "g/h/"];
const NAMES = ["x", "y.txt", "-z", "new", "1", "two\nlines", "日本", "long".repeat(30), "b", "h"];
const FIRST_ENTRIES = 40;

export function buildProbe(directory: string): string {
  const path = join(directory, PROBE);
  const source = join(import.meta.dir, "probe.c");
  run(toolPath("gcc"), "-std=gnu23", "-O1", "-s", "-static", "-o", path, source);
  return path;
}

/** A random directory that a user edits and uploads. */
export class Project {
  readonly path: string;
  readonly #random: SeededRng;

  /** `largeBytes` is the size of two files that edits leave in place. */
  constructor(path: string, random: SeededRng, fixed: { probe: string; largeBytes: number }) {
    this.path = path;
    this.#random = random;
    fs.mkdirSync(join(path, "data"), { recursive: true });
    fs.copyFileSync(fixed.probe, join(path, PROBE));
    for (const name of ["data/large", "f-large"]) this.#write(join(path, name), fixed.largeBytes);
    for (let i = 0; i < FIRST_ENTRIES; i++) this.#create();
  }

  /** Sorted, without the directory itself and the probe. */
  entries(prefix = ""): readonly Entry[] {
    return fs
      .readdirSync(join(this.path, prefix))
      .sort()
      .flatMap((base) => {
        const name = prefix + base;
        const stats = fs.lstatSync(join(this.path, name));
        const inner = stats.isDirectory() ? this.entries(`${name}/`) : [];
        return name === PROBE ? [] : [{ name, stats }, ...inner];
      });
  }

  edit(): void {
    const { name, stats } = this.#random.pick(this.entries());
    const path = join(this.path, name);
    const rewrite = (): void => this.#write(path, stats.size);
    const ofFile = [
      rewrite,
      () => this.#write(path, stats.size + 1),
      () => fs.chmodSync(path, stats.mode ^ 0o111),
      () => fs.utimesSync(path, stats.atime, stats.mtimeMs / 1000 + 1),
      () => {
        rewrite();
        fs.utimesSync(path, stats.atime, stats.mtime);
      },
    ];
    const removals = [
      () => fs.rmSync(path, { recursive: true }),
      () => fs.renameSync(path, `${path}.${this.#random.below(1e6)}`),
    ];
    this.#random.pick([
      () => this.#create(),
      ...(stats.isFile() ? ofFile : []),
      ...(/^data|large/.test(name) ? [] : removals),
    ])();
  }

  /** It replaces whatever is in the way, so a name can change its kind. */
  #create(): void {
    const random = this.#random;
    const name = random.pick(DIRECTORIES) + random.pick(NAMES);
    const path = join(this.path, name);
    const obstacle = this.entries().find(
      (one) => one.name === name || (name.startsWith(`${one.name}/`) && !one.stats.isDirectory()),
    );
    if (obstacle) fs.rmSync(join(this.path, obstacle.name), { recursive: true });
    fs.mkdirSync(dirname(path), { recursive: true });
    if (random.chance(10)) fs.mkdirSync(path);
    else if (random.chance(15)) fs.symlinkSync(random.pick(["y.txt", "b", "missing"]), path);
    else this.#write(path, random.pick([0, 1, 100, 5_000]));
  }

  #write(path: string, bytes: number): void {
    const seconds = 1e9 + this.#random.below(1e8);
    fs.writeFileSync(path, Buffer.alloc(bytes, `${this.#random.below(1e9)}`));
    fs.utimesSync(path, seconds, seconds);
  }
}
