import type { JobActions } from "../../../proto/gen/nl/v1/selection.ts";
import { ok, type Result } from "../../lib/result.ts";
import { WORDS_MAX } from "../../model/jobs/id-words.ts";
import type { ChangeTarget } from "./bulk-change.ts";

type Read<E> = (ids: readonly string[]) => Promise<Result<readonly JobActions[], E>>;

/**
 * The server's verdict on each job, in the order of `ids`. A job that it no longer has stands for
 * itself, so that its own call reports the error and the others still take effect.
 */
export async function readActions<E>(
  ids: readonly string[],
  read: Read<E>,
): Promise<Result<readonly JobActions[], E>> {
  const known = new Map<string, JobActions>();
  for (let at = 0; at < ids.length; at += WORDS_MAX) {
    const part = await read(ids.slice(at, at + WORDS_MAX));
    if (!part.ok) return part;
    for (const actions of part.value) known.set(actions.id, actions);
  }
  return ok(ids.map((id) => known.get(id) ?? byItself(id)));
}

export const byItself = (id: string): JobActions => ({
  id,
  cancelIds: [],
  rerunId: id,
  keepsElements: false,
  flowId: "",
  continuesRun: false,
});

/** The jobs to cancel for these rows. A finished one stays, so that it is counted as finished. */
export function cancelTargets(
  rows: readonly ChangeTarget[],
  actions: readonly JobActions[],
): readonly ChangeTarget[] {
  const byId = new Map(actions.map(({ id, cancelIds }) => [id, cancelIds]));
  const targets = rows.flatMap((row) => {
    const ids = byId.get(row.id) ?? [];
    return ids.length === 0 ? row : ids.map((id) => ({ id, state: row.state }));
  });
  return [...new Map(targets.map((target) => [target.id, target])).values()];
}
