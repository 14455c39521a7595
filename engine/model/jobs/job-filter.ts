import { err, ok, type Result } from "../../lib/result.ts";
import { nearest } from "../../lib/text/nearest.ts";
import { JOB_STATES } from "./run-facts.ts";

/**
 * The filter grammar shared by all interfaces: space-separated terms that must all match, such as
 * `state:running,failed node:n3 name:train id:01j9 label:team=ml owner:alice word !word`. A bare word
 * searches the name, the flow or schedule, the scheduled date, and, if it is long enough, the ID. A label can be matched by its key alone. `!`
 * hides what the rest of its term matches.
 */
export type JobFilter = { readonly [Key in keyof Terms]: readonly string[] } & {
  readonly excluded: readonly JobFilter[];
};

type Terms = Record<(typeof KEYS)[keyof typeof KEYS] | "words", string[]>;

export type Filterable = {
  readonly id: string;
  readonly name: string;
  /** The name of the flow or schedule. */
  readonly origin?: string;
  /** The scheduled time, as `2026-12-24 02:15`. It is formatted only for a word that can match it. */
  readonly date?: () => string;
  readonly state: string;
  /** Such an array matches `state:failed` in any state. */
  readonly hasFailedElements?: boolean;
  readonly nodeId: string;
  readonly principal: string;
  readonly labels: Readonly<Record<string, string>>;
};

const noTerms = (): Terms => ({
  states: [],
  nodes: [],
  names: [],
  ids: [],
  labels: [],
  owners: [],
  words: [],
});

export const EVERYTHING: JobFilter = { ...noTerms(), excluded: [] };

const KEYS = {
  state: "states",
  node: "nodes",
  name: "names",
  id: "ids",
  label: "labels",
  owner: "owners",
} as const;

/** A month, a day or a time of day. A plain number would match most dates. */
const DATE_WORD = /^(\d{4}-[\d-]*|\d\d[-:][\d:]*)$/;

/** On failure, the error is one sentence to show to the user. */
export function parseFilter(text: string): Result<JobFilter, string> {
  const terms = text.trim().toLowerCase().split(/\s+/).filter(Boolean);
  const excluded: JobFilter[] = [];
  for (const term of terms.filter((one) => one.startsWith("!"))) {
    const parsed = parseTerms([term.slice(1)].filter(Boolean));
    if (!parsed.ok) return parsed;
    // An unfinished term, such as `!` or `!name:`, would hide everything.
    if (Object.values(parsed.value).flat().length > 0) excluded.push(parsed.value);
  }
  const parsed = parseTerms(terms.filter((one) => !one.startsWith("!")));
  return parsed.ok ? ok({ ...parsed.value, excluded }) : parsed;
}

function parseTerms(terms: readonly string[]): Result<JobFilter, string> {
  const filter = noTerms();
  for (const word of terms) {
    const colon = word.indexOf(":");
    if (colon < 0 || DATE_WORD.test(word)) {
      filter.words.push(word);
      continue;
    }
    const key = word.slice(0, colon);
    if (!isKey(key)) return err(unknown("filter", key, Object.keys(KEYS)));
    filter[KEYS[key]].push(
      ...word
        .slice(colon + 1)
        .split(",")
        .filter(Boolean),
    );
  }
  const wrong = filter.states.find((state) => !JOB_STATES.some((known) => known === state));
  return wrong === undefined
    ? ok({ ...filter, excluded: [] })
    : err(unknown("state", wrong, JOB_STATES));
}

/** `findsId` decides whether a bare word matches an ID. */
export function matches(filter: JobFilter, job: Filterable, findsId = isPartOfId): boolean {
  const name = job.name.toLowerCase();
  const origin = job.origin?.toLowerCase() ?? "";
  const isFailed = job.hasFailedElements === true && filter.states.includes("failed");
  return (
    (isFailed || isAny(filter.states, (state) => job.state === state)) &&
    isAny(filter.nodes, (node) => job.nodeId === node) &&
    isAny(filter.names, (part) => name.includes(part)) &&
    isAny(filter.ids, (prefix) => job.id.startsWith(prefix)) &&
    isAny(filter.labels, (label) => hasLabel(job, label)) &&
    isAny(filter.owners, (owner) => job.principal.toLowerCase() === `user/${owner}`) &&
    !filter.excluded.some((term) => matches(term, { ...job, hasFailedElements: false }, findsId)) &&
    filter.words.every(
      (word) =>
        name.includes(word) || origin.includes(word) || findsId(word, job.id) || hasDate(job, word),
    )
  );
}

function hasDate({ date }: Filterable, word: string): boolean {
  if (date === undefined || !DATE_WORD.test(word)) return false;
  const [day = "", time = ""] = date().split(" ");
  return [day, day.slice("YYYY-".length), time].some((part) => part.startsWith(word));
}

/** IDs are random, so a shorter word would match some of them by chance. */
const [ID_PREFIX_MIN, ID_PART_MIN] = [4, 6];

export const isPartOfId = (word: string, id: string): boolean =>
  word.length >= ID_PART_MIN
    ? id.includes(word)
    : word.length >= ID_PREFIX_MIN && id.startsWith(word);

/** Filter terms are already in lower case. */
const hasLabel = ({ labels }: Filterable, wanted: string): boolean =>
  Object.entries(labels).some(([name, value]) =>
    [name, `${name}=${value}`].some((label) => label.toLowerCase() === wanted),
  );

const isKey = (key: string): key is keyof typeof KEYS => Object.hasOwn(KEYS, key);

const isAny = (wanted: readonly string[], test: (word: string) => boolean): boolean =>
  wanted.length === 0 || wanted.some(test);

function unknown(what: string, word: string, known: readonly string[]): string {
  const guess = nearest(word, known);
  const hint = guess === null ? `expected one of ${known.join(", ")}` : `did you mean "${guess}"?`;
  return `unknown ${what} "${word}": ${hint}`;
}
