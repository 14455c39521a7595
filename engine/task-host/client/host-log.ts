import { openSync, readSync } from "node:fs";
import { join } from "node:path";
import type { Logger } from "../../platform/logger.ts";
import { closing } from "../../storage/small-files/closing.ts";
import { tryStat } from "../executable.ts";
import { readHandoff, writeHandoff } from "../server/agent-handoff.ts";

type Position = { readonly offset: number };

const POSITION_FILE = "log-position.json";

/** Of more new text than this, only the end is forwarded. */
const FORWARD_BYTES_MAX = 16 * 1024;

/** A host's standard error. It cannot share the agent's, because it outlives the agent. */
export const hostLogPath = (directory: string): string => join(directory, "task-host.log");

/** Copies what the hosts of a directory print to the node's log, once across agent restarts. */
export class HostLog {
  readonly #directory: string;
  readonly #logger: Logger;
  #offset: number;

  constructor(directory: string, logger: Logger) {
    this.#directory = directory;
    this.#logger = logger;
    this.#offset = Number(readHandoff<Position>(directory, POSITION_FILE).offset) || 0;
  }

  forward(): void {
    const path = hostLogPath(this.#directory);
    const size = tryStat(path)?.size ?? this.#offset;
    if (size === this.#offset) return;
    // A shorter file was truncated.
    const start = Math.max(size < this.#offset ? 0 : this.#offset, size - FORWARD_BYTES_MAX);
    this.#offset = size;
    for (const line of readText(path, start, size).split("\n")) {
      if (line.trim() !== "") this.#logger.log("error", `task host: ${line}`);
    }
    writeHandoff(this.#directory, POSITION_FILE, { offset: size } satisfies Position);
  }
}

function readText(path: string, start: number, end: number): string {
  const bytes = Buffer.alloc(end - start);
  try {
    using file = closing(openSync(path, "r"));
    return bytes.toString("utf8", 0, readSync(file.fd, bytes, 0, bytes.length, start));
  } catch (error) {
    return `cannot read its log: ${String(error)}`;
  }
}
