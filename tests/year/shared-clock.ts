import { chmodSync, writeFileSync } from "node:fs";

/** The wall clock of every process of a test build: the real time plus an offset in a mapped file. */
export class SharedClock {
  readonly path: string;
  readonly #offset: Float64Array;

  constructor(path: string, startAt: number) {
    this.path = path;
    writeFileSync(path, new Float64Array([startAt - Date.now()]));
    // Bun maps a file for writing, also in the nodes of another account.
    chmodSync(path, 0o666);
    this.#offset = new Float64Array(Bun.mmap(path).buffer);
  }

  now(): number {
    return Date.now() + (this.#offset[0] ?? 0);
  }

  /** The clock keeps running from there. It never goes back. */
  jumpTo(at: number): void {
    if (at > this.now()) this.#offset[0] = at - Date.now();
  }
}

/** The source of a module whose `shiftedNow` reads the clock at `path`. */
export const clockModule = (path: string): string => `
  const offset = new Float64Array(Bun.mmap(${JSON.stringify(path)}).buffer);
  export const shiftedNow = () => Date.now() + offset[0];
`;
