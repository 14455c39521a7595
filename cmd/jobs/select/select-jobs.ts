import type {
  Client,
  JobSelection,
  SelectedJob,
  SelectJobsResponse,
  Selector,
  Target,
} from "../../../engine/client/client.ts";
import { isJobId } from "../../../engine/model/ids.ts";
import { WORDS_MAX } from "../../../engine/model/jobs/id-words.ts";
import { idArguments } from "../../cli/input/id-arguments.ts";
import { orFail } from "../../cli/nl-failure.ts";
import type { CommandContext } from "../../cli/world.ts";
import { type NamedRun, requireJobs } from "../../schedules/named-run.ts";
import { noteOmittedElements, withNodeId } from "./node-filter.ts";
import {
  hasFilter,
  rejectFilter,
  type Selected,
  type SelectionArgs,
  selectionOf,
} from "./selection.ts";
import { checked, checkStepName, findTargets, runOfTarget } from "./targets.ts";

export type JobSelector = Pick<Client, "selectJobs" | "listJobs" | "listNodes">;

export type SelectedPage = {
  readonly jobs: readonly Selected[];
  /** 0: not counted. */
  readonly total: number;
  readonly ageMillis: number;
  readonly isLast: boolean;
};

/** What one word of a command line means, or its filter, or the many ids of its input. */
export type Selection = {
  /** The flow or scheduled run that it selects from. */
  readonly run: NamedRun | null;
  /** No flag selects among the jobs of the run. */
  readonly isWhole: boolean;
  /** The jobs come from a list, so the user does not know how many they are. */
  readonly isListed: boolean;
  /** As the server has applied it. */
  readonly filter: JobSelection;
  /** Newest first. Throws if the run waits, and so has no jobs. */
  readonly pages: () => AsyncIterable<SelectedPage> | Iterable<SelectedPage>;
};

type Wanted = Pick<Selector, "marksReplaced" | "expandsArrays"> & {
  /** The states that the command applies to, and the default filter when --state is not given. */
  readonly states: readonly string[];
  readonly selects?: JobSelection;
  readonly limit?: number;
};

const PAGE = 1_000;

/** Has the server decide what a command line selects. One word takes one call. */
export async function selectJobs(
  client: JobSelector,
  context: CommandContext<SelectionArgs>,
  wanted: Wanted,
): Promise<readonly Selection[]> {
  const { args, world } = context;
  const { positionals } = args;
  if (positionals.length === 0) return [await select(client, context, wanted, [])];
  if (positionals.length > 1 || positionals[0] === "-") rejectFilter(args);
  const words = await idArguments(args, world);
  // Standard input has no names, and only a short list is searched for the ids of flows.
  const isTyped = new Set(positionals);
  const mayBeRun = (word: string) =>
    isTyped.has(word) || (words.length <= WORDS_MAX && isJobId(word));
  const [only, other] = words;
  if (only !== undefined && other === undefined && mayBeRun(only))
    return [await select(client, context, wanted, words)];
  const options = { date: args.date, stale: wanted.selects?.stale };
  const targets = await findTargets(client, words.filter(mayBeRun), options);
  const parts = targets.map((target) =>
    checked(target).kind === "flow" || target.kind === "schedule"
      ? select(client, context, wanted, [target.word])
      : unlisted([jobOfWord(target)]),
  );
  const ids = words.filter((word) => !mayBeRun(word)).map((id) => ({ id, job: null }));
  return [...(await Promise.all(parts)), ...(ids.length > 0 ? [unlisted(ids)] : [])];
}

/** All jobs of these selections. Two words may mean the same job. */
export async function jobsOf(selections: readonly Selection[]): Promise<readonly Selected[]> {
  const found = new Map<string, Selected>();
  for (const selection of selections) {
    for await (const { jobs } of selection.pages()) for (const one of jobs) found.set(one.id, one);
  }
  return [...found.values()];
}

const jobOfWord = ({ id, isByName, job, unfinishedIds, wholeJobId }: Target): Selected => ({
  id,
  job: null,
  isByName,
  known: job,
  unfinishedIds,
  wholeJobId,
});

const unlisted = (jobs: readonly Selected[], ageMillis = 0): Selection => ({
  run: null,
  isWhole: false,
  isListed: false,
  filter: {},
  pages: () => [{ jobs, total: 0, ageMillis, isLast: true }],
});

async function select(
  client: JobSelector,
  context: CommandContext<SelectionArgs>,
  { states, selects, limit = Number.POSITIVE_INFINITY, ...options }: Wanted,
  words: readonly string[],
): Promise<Selection> {
  const { args, world } = context;
  const filter = await withNodeId(client, { ...selectionOf(args, world, []), ...selects });
  const first = orFail(
    await client.selectJobs({
      ...options,
      words: [...words],
      date: args.date,
      defaultStates: [...states],
      filter: { ...filter, limit: Math.min(PAGE, limit) },
    }),
  );
  const [target] = first.targets;
  const run = target === undefined ? null : runOfTarget(checked(target), context);
  if (target !== undefined && run === null) {
    rejectFilter(args);
    return unlisted([jobOfWord(target)], first.ageMillis);
  }
  if (first.jobs.length === 0) await checkStepName(client, run, args);
  const applied = first.filter ?? {};
  const isWhole = run !== null && !hasFilter(args);
  const isOneJob = run?.hasFlow === false;
  if (!isOneJob) await noteOmittedElements(client, applied, world);
  const isListed = !(isOneJob && isWhole);
  const toSelected = (row: SelectedJob): Selected => {
    const one = { ...selectedOf(row), ...(isOneJob && { isByName: true }) };
    return isListed ? one : { ...one, job: null, known: row.job };
  };
  async function* pages(): AsyncGenerator<SelectedPage> {
    if (run !== null) requireJobs(run);
    for await (const { jobs, total, ageMillis, next } of following(client, first, {
      limit,
      ...options,
    })) {
      yield { jobs: jobs.map(toSelected), total, ageMillis, isLast: next === undefined };
    }
  }
  return { run, isWhole, isListed, filter: applied, pages };
}

/** The later pages have ids, because another run may take a name meanwhile. */
async function* following(
  client: JobSelector,
  first: SelectJobsResponse,
  { limit, ...options }: Omit<Wanted, "states" | "selects"> & { readonly limit: number },
): AsyncGenerator<SelectJobsResponse> {
  for (let [page, left] = [first, limit]; ;) {
    yield page;
    left -= page.jobs.length;
    if (page.next === undefined || left <= 0) return;
    const filter = { ...page.next, limit: Math.min(PAGE, left) };
    page = orFail(await client.selectJobs({ ...options, filter }));
  }
}

function selectedOf(row: SelectedJob): Selected {
  const { job = null, isReplaced, replacedIndexes, remainingState, elements } = row;
  const some = replacedIndexes.length > 0 && new Set(replacedIndexes);
  const replaced = isReplaced ? "all" : some;
  return {
    id: job?.id ?? "",
    job,
    ...(replaced && { replaced, remainingState }),
    ...(elements && { elements: elements.jobs }),
  };
}
