import type { JobId } from "../../model/ids.ts";
import { LaterFields } from "../store/later-fields.ts";
import type { Field } from "../store/record-fields.ts";

/** What ties a job to others, and is not in its spec. */
export type JobLinks = {
  /** The flow that it was submitted with; empty = alone. */
  readonly flow: string;
  /** The job that it is another try of; empty = none. */
  readonly rerunOf: JobId | "";
  /** The array that it is an element of, and its index there; empty = none. */
  readonly array: JobId | "";
  readonly index: number;
  /** Of an array that has begun. */
  readonly elements: Elements | null;
};

/** How far an array has come: elements that were made, and how so many of them ended. */
export type Elements = {
  readonly created: number;
  readonly completed: number;
  readonly failed: number;
  readonly cancelled: number;
};

const links: Field<JobLinks | null> = {
  write(writer, value) {
    writer.flag(value !== null);
    if (value === null) return;
    writer.word(value.flow);
    writer.text(value.rerunOf);
    writer.word(value.array);
    writer.number(value.index);
    writer.flag(value.elements !== null);
    for (const count of countsOf(value.elements)) writer.number(count);
  },
  read(reader) {
    if (!reader.flag()) return null;
    const flow = reader.word();
    const rerunOf = reader.text() as JobId | "";
    const array = reader.word() as JobId | "";
    const index = reader.number();
    if (!reader.flag()) return { flow, rerunOf, array, index, elements: null };
    const [created, completed] = [reader.number(), reader.number()];
    const [failed, cancelled] = [reader.number(), reader.number()];
    const elements = { created, completed, failed, cancelled };
    return { flow, rerunOf, array, index, elements };
  },
  feed(hasher, value) {
    if (value === null) return;
    hasher.texts([value.flow, value.rerunOf, value.array]);
    hasher.number(value.index);
    for (const count of countsOf(value.elements)) hasher.number(count);
  },
  since: { level: 3, absent: null },
};

const countsOf = (elements: Elements | null): readonly number[] =>
  elements === null
    ? []
    : [elements.created, elements.completed, elements.failed, elements.cancelled];

/**
 * What jobs and attempts got after the first feature level. There are a million of them, so the
 * fields that they began with are written, read and hashed by hand (`snapshot-records.ts`,
 * `record-hash.ts`); a new one is a line here.
 */
type JobFields = { readonly links: JobLinks | null };

type AttemptFields = Record<never, never>;

export const JOB_FIELDS = new LaterFields<JobFields>({ links });

export const ATTEMPT_FIELDS = new LaterFields<AttemptFields>({});
