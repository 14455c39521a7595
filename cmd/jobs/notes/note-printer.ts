import { existsSync } from "node:fs";
import type { Client, Job } from "../../../engine/client/client.ts";
import { clip } from "../../../engine/lib/text/clean-text.ts";
import { jobNotes } from "../../../engine/model/notes/job-notes.ts";
import { NoteGroups } from "../../../engine/model/notes/note-groups.ts";
import { asTyped } from "../../cli/program-name.ts";
import type { World } from "../../cli/world.ts";
import { displayLine } from "../../print/display-line.ts";

const ITEM_LENGTH_MAX = 200;

export type ElementReader = Pick<Client, "waitElements">;

type Options = {
  /** How the job is named. Default: `jobLabel`. */
  readonly label?: string;
  /** The kind of note that the caller reports in its own words. */
  readonly except?: "outcome" | "restart" | undefined;
};

/** Prints the notes of finished jobs on standard error. */
export class NotePrinter {
  readonly #world: World;
  readonly #beforeWrite: () => void;
  #groups = new NoteGroups();

  constructor(world: World, beforeWrite: () => void = () => {}) {
    this.#world = world;
    this.#beforeWrite = beforeWrite;
  }

  add(job: Job, { label, except }: Options = {}): void {
    if (!hasOwnNotes(job)) return;
    const notes = jobNotes(job, existsSync).filter(({ kind }) => kind !== except);
    if (notes.length > 0) this.#print(this.#groups.add(label ?? jobLabel(job), notes));
  }

  /** Adds the elements, if the job is a finished array, except for those that `isSkipped` accepts. */
  async addElements(
    client: ElementReader,
    array: Job,
    isSkipped: (element: Job) => boolean = () => false,
  ): Promise<void> {
    if (array.elements === undefined) return;
    for await (const jobs of this.#elementPages(client, array.id)) {
      for (const job of jobs) if (!isSkipped(job)) this.add(job);
    }
  }

  /** Prints the notes that were only counted so far. */
  end(): void {
    this.#print(this.#groups.remainder());
    this.#groups = new NoteGroups();
  }

  [Symbol.dispose](): void {
    this.end();
  }

  async *#elementPages(client: ElementReader, jobId: string): AsyncGenerator<readonly Job[]> {
    const { signal } = new AbortController();
    for (let next = 0, done = false; !done;) {
      const page = await client.waitElements({ jobId, inOrder: true, next, open: [] }, signal);
      if (!page.ok)
        return this.#print([`cannot read the notes of ${jobId}: ${page.error.message}`]);
      yield page.value.elements.flatMap(({ job }) => job ?? []);
      ({ next, done } = page.value);
    }
  }

  #print(sentences: readonly string[]): void {
    const { env, errIsTerminal } = this.#world;
    for (const sentence of sentences) {
      const line = sentence.startsWith("hint: ") ? asTyped(sentence, env) : `nl: ${sentence}`;
      this.#beforeWrite();
      this.#world.err(`${displayLine(line, errIsTerminal)}\n`);
    }
  }
}

/** The id of a job; for an element, `ARRAY/INDEX` and its item. */
export function jobLabel({ id, array, arrayIndex, arrayItem }: Job): string {
  if (!array) return id;
  const element = `${array}/${arrayIndex}`;
  if (arrayItem === undefined) return element;
  const item = clip(arrayItem, ITEM_LENGTH_MAX) || '""';
  // A bare number would read as a part of the index.
  return /^\d/.test(item) ? `${element} (item ${item})` : `${element} ${item}`;
}

/** An element that was deleted long ago has no state. One that never started is counted by its array. */
const hasOwnNotes = ({ state, array, startedAt }: Job): boolean =>
  state !== "" && !(array && state === "cancelled" && startedAt === 0);
