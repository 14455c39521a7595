import { JOB_PARTS } from "../../engine/config/each-job.ts";
import { FIELD_WORDS } from "../../engine/config/field-words.ts";
import { type NlError, nlError } from "../../engine/lib/error-code.ts";
import { nearest } from "../../engine/lib/nearest.ts";
import type { Invocation } from "../invocation.ts";
import { faultIn } from "../jobs/fault-in.ts";
import { nameOf, readDocumentFile } from "../jobs/spec-file.ts";
import { withTypes } from "../jobs/typed-jobs.ts";
import { NlFailure } from "../nl-failure.ts";
import { Uploads } from "../upload/uploads.ts";
import type { World } from "../world.ts";
import { SECTIONS } from "./sections.ts";
import type { Section, Wish } from "./wish.ts";

export type NamedWish = { readonly section: Section; readonly name: string; readonly wish: Wish };

type Wishes = {
  readonly wishes: readonly NamedWish[];
  /** Uploads that the file's jobs refer to. They must be sent before the changes are applied. */
  readonly uploads: Uploads;
};

/** Reads every resource in the file. Reports the first validation error with its location. */
export async function readWishes(
  file: string,
  asked: { readonly invocation: Invocation; readonly world: World },
): Promise<Wishes> {
  const where = nameOf(file);
  const uploads = new Uploads(asked, "fixed-times");
  const read = await readDocumentFile(file, asked.world);
  const packed = await uploads.packDocument(read, file, ["templates", ...JOB_PARTS]);
  const document = await withTypes(packed, { ...asked, where });
  const wishes: NamedWish[] = [];
  const parts = entriesOf(document.value, where, "schedules:");
  if (parts.some(([part]) => part === "jobs")) throw new NlFailure(aFlow(file, where));
  for (const [part, entries] of parts) {
    const section = SECTIONS.get(part);
    if (section === undefined) throw new NlFailure(unknownPart(part, file, where));
    const things = entriesOf(
      entries,
      `${where}: ${part}`,
      `use the name of each ${section.noun} as its key`,
    );
    for (const [name, value] of things) {
      const written = (path: readonly string[]) => document.written([part, name, ...path]);
      const wish = await section.read(name, value, written);
      if (!wish.ok) throw faultIn(document, [part, name], { where, fault: wish.error });
      wishes.push({ section, name, wish: wish.value });
    }
  }
  return { wishes, uploads };
}

function entriesOf(value: unknown, where: string, example: string): [string, unknown][] {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) {
    return Object.entries(value);
  }
  throw new NlFailure(nlError("invalid_spec", `${where}: must be a mapping`, example));
}

const aFlow = (file: string, where: string): NlError =>
  nlError(
    "invalid_spec",
    `${where}: nl apply does not run jobs that have no schedule`,
    `nl flow run ${file}`,
  );

function unknownPart(part: string, file: string, where: string): NlError {
  const known = [...SECTIONS.keys()];
  const sentence = `${where}: unknown section ${part}`;
  if (Object.hasOwn(FIELD_WORDS, part)) {
    return nlError("invalid_spec", sentence, `to submit a single job: nl submit -f ${file}`);
  }
  const meant = nearest(part, known);
  const hint = meant === null ? `valid sections: ${known.join(", ")}` : `did you mean ${meant}?`;
  return nlError("invalid_spec", sentence, hint);
}
