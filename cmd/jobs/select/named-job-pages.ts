import type { Client } from "../../../engine/client/client.ts";
import { ERROR_CODES, type NlError } from "../../../engine/model/error-code.ts";
import { EXIT_PARTLY_FAILED, reportError } from "../../cli/report-error.ts";
import type { CommandContext } from "../../cli/world.ts";
import { outputFormat } from "../../print/print.ts";
import type { JobPage } from "./job-pages.ts";
import { jobsOf, type Selection } from "./select-jobs.ts";
import type { SelectionArgs } from "./selection.ts";

const AT_ONCE = 128;

/** Reports the given ids that match no job. */
export class Missing {
  readonly #codes = new Set<number>();
  readonly #context: CommandContext<SelectionArgs>;

  constructor(context: CommandContext<SelectionArgs>) {
    this.#context = context;
  }

  readonly add = (error: NlError): void => {
    this.#codes.add(ERROR_CODES[error.code].exit);
    reportError(error, this.#context.world, outputFormat(this.#context.args));
  };

  /** `count` is the number of jobs that were found. */
  exitCode(count: number): number {
    const [only = 0] = this.#codes;
    const isPart = this.#codes.size > 1 || (this.#codes.size === 1 && count > 0);
    return isPart ? EXIT_PARTLY_FAILED : only;
  }
}

/** Yields the full records of the selected jobs in pages, and calls `onMissing` for those not found. */
export async function* namedJobPages(
  client: Pick<Client, "getJob">,
  { selections, stale }: { readonly selections: readonly Selection[]; readonly stale: boolean },
  onMissing: (error: NlError) => void,
): AsyncGenerator<JobPage> {
  const [only, other] = selections;
  const pages = only && !other ? only.pages() : [{ jobs: await jobsOf(selections) }];
  for await (const { jobs: given } of pages) {
    for (let at = 0; at < given.length; at += AT_ONCE) {
      const some = given.slice(at, at + AT_ONCE);
      const answers = await Promise.all(some.map(({ id }) => client.getJob(id, { stale })));
      const found = answers.flatMap((answer) => (answer.ok ? [answer.value] : []));
      for (const answer of answers) if (!answer.ok) onMissing(answer.error);
      yield {
        jobs: found.flatMap(({ job }) => job ?? []),
        total: 0,
        ageMillis: Math.max(0, ...found.map(({ ageMillis }) => ageMillis)),
        nextCursor: "",
      };
    }
  }
}
