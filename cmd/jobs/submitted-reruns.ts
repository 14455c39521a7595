import type { Client } from "../../engine/client/client.ts";
import { withJobs } from "../../engine/client/in-waves.ts";
import type { Args } from "../cli/args.ts";
import type { CommandContext } from "../cli/world.ts";
import type { DEFINITION_ARGS } from "../flows/definition-flags.ts";
import {
  ownerNotes,
  parameterNotes,
  printRepairNotes,
  remainderNotes,
  runChangeNotes,
} from "../flows/repair-notes.ts";

type Result = Awaited<ReturnType<Client["rerunJob"]>>;
type Submitted = Extract<Result, { readonly ok: true }>["value"];

/** The reruns of one command, which reports what their runs still need. */
export class SubmittedReruns {
  readonly #submitted: Submitted[] = [];

  get ids(): readonly string[] {
    return this.#submitted.map(({ jobId }) => jobId);
  }

  add(result: Result): Result {
    if (result.ok) this.#submitted.push(result.value);
    return result;
  }

  /** Of several reruns in one run, only the last accounts for all the others. */
  async printRemainders(
    client: Pick<Client, "getJob">,
    { args, world }: CommandContext<Args<typeof DEFINITION_ARGS>>,
  ): Promise<void> {
    const isEarlier = !args.current;
    const changes = this.#submitted.map(({ remainder }) => remainder?.runChanges);
    printRepairNotes(
      changes.flatMap((one) => runChangeNotes(one, isEarlier)),
      world,
    );
    printRepairNotes(
      this.#submitted.flatMap(({ remainder }) => [
        ...parameterNotes(remainder?.parameters),
        ...ownerNotes(remainder),
      ]),
      world,
    );
    const hasNotes = ({ jobId, remainder }: Submitted): boolean =>
      remainderNotes(jobId, remainder).length > 0;
    if (!this.#submitted.some(hasNotes)) return;
    const inOrder = this.#submitted.toSorted((a, b) => a.index - b.index);
    const jobs = await withJobs(
      client,
      inOrder.map(({ jobId: id }) => ({ id, job: null })),
    );
    const runOf = (at: number): string => jobs[at]?.job?.standing?.runId ?? `${at}`;
    const last = new Map(inOrder.map((_, at) => [runOf(at), at]));
    const notes = inOrder.flatMap(({ jobId, remainder }, at) => {
      const isLast = last.get(runOf(at)) === at;
      const own = remainder && (isLast ? remainder : { ...remainder, steps: [], elements: 0 });
      return remainderNotes(jobId, own);
    });
    printRepairNotes(notes, world);
  }
}
