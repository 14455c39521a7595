import { readActions } from "../engine/client/bulk/read-actions.ts";
import type { CallResult, Client, JobActions } from "../engine/client/client.ts";
import { err, ok } from "../engine/lib/result.ts";
import { fromFailure } from "../engine/model/error-code.ts";

/** What a cancellation or a rerun of each job applies to. */
export const selectActions = (
  client: Pick<Client, "selectJobs">,
  ids: readonly string[],
): CallResult<readonly JobActions[]> =>
  readActions(ids, async (words) => {
    const selected = await client.selectJobs({ words: [...words] });
    if (!selected.ok) return selected;
    const { targets } = selected.value;
    const unknown = targets.find(({ failure }) => failure && !IS_DELETED.has(failure.code));
    if (unknown?.failure) return err(fromFailure(unknown.failure));
    return ok(targets.flatMap(({ actions }) => actions ?? []));
  });

const IS_DELETED: ReadonlySet<string> = new Set(["not_found", "expired"]);
