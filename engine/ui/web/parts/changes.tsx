import { changeText } from "../../../model/notes/change-text.ts";
import type { ChangesRecord } from "../../../records/history-record.ts";
import { relativeTime } from "../times.ts";
import { useRequest } from "../use-request.ts";
import { Link } from "./link.tsx";

type ChangesProps = {
  readonly job: { readonly id: string; readonly state: string };
  readonly now: number;
};

/** What differs between a failed job and its last success. Empty without a difference. */
export function Changes({ job: { id, state }, now }: ChangesProps) {
  const path = state === "failed" ? `/v1/changes?job=${encodeURIComponent(id)}` : null;
  const [comparison] = useRequest<ChangesRecord>(path, "").value?.comparisons ?? [];
  if (comparison === undefined || comparison.changes.length === 0) return null;
  const { name, successId, successAt, changes } = comparison;
  return (
    <section aria-label="Changes">
      <p>
        Since <Link to={{ view: "job", id: successId }}>the last success</Link> of {name},{" "}
        {relativeTime(Date.parse(successAt), now)}, these have changed:
      </p>
      <ul>
        {changes.map((change) => (
          <li key={change.kind}>{changeText(change)}</li>
        ))}
      </ul>
    </section>
  );
}
