import { type Note, noteSentence } from "./job-notes.ts";

/** Jobs with a similar note that each get their own sentence. */
const LISTED_MAX = 3;
/** Notes that belong to none of this many groups form one more group. */
const GROUPS_MAX = 100;
const OVERFLOW = "";
/** These kinds describe the command or the node, so a repetition adds nothing. */
const REPORTED_ONCE: readonly string[] = ["hint", "driver"];

type Group = { count: number; firstUnlisted: string };

/** Reduces the notes of any number of jobs to a few sentences. */
export class NoteGroups {
  readonly #groups = new Map<string, Group>();

  /** Returns the sentences to report now. */
  add(subject: string, notes: readonly Note[]): readonly string[] {
    return notes.flatMap((note) => {
      const group = this.#groupFor(note);
      const sentence = noteSentence(subject, note);
      if (REPORTED_ONCE.includes(note.kind) && group.count > 0) return [];
      group.count += 1;
      if (group.count <= LISTED_MAX) return [sentence];
      group.firstUnlisted ||= sentence;
      return [];
    });
  }

  /** One sentence for each group that has notes which `add` did not return. */
  remainder(): readonly string[] {
    return [...this.#groups].flatMap(([key, { count, firstUnlisted }]) => {
      const more = count - LISTED_MAX - 1;
      if (more <= 0) return more === 0 ? [firstUnlisted] : [];
      const what = key === OVERFLOW ? "other notes" : "similar";
      return [`${firstUnlisted} (and ${more} ${what})`];
    });
  }

  #groupFor({ text }: Note): Group {
    // Sizes, times, process ids and node names differ between jobs with the same problem.
    const similar = text.replace(/\d+(?:\.\d+)?/g, "0");
    const key = this.#groups.has(similar) || this.#groups.size < GROUPS_MAX ? similar : OVERFLOW;
    const group = this.#groups.get(key) ?? { count: 0, firstUnlisted: "" };
    this.#groups.set(key, group);
    return group;
  }
}
