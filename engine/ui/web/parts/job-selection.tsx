import { useContext, useState } from "react";
import type { Job } from "../../../client/client.ts";
import type { OperationName } from "../../../model/operations.ts";
import { mayOffer, mayUseAccount } from "../../../model/users/may-offer.ts";
import { formatCount } from "../../view/format.ts";
import { CurrentUser } from "../allowed.tsx";
import { cancelJobs, rerunJobs } from "../bulk-actions.ts";
import { openQuestion, type Question } from "./confirm.tsx";

export type Selection = {
  readonly ids: ReadonlySet<string>;
  readonly set: (ids: ReadonlySet<string>) => void;
};

/** Undefined for a user who may change no job. */
export function useSelection(): Selection | undefined {
  const [ids, set] = useState<ReadonlySet<string>>(new Set());
  return mayOffer(useContext(CurrentUser), "Jobs.CancelJob") ? { ids, set } : undefined;
}

export function SelectJob({
  id,
  selection: { ids, set },
}: {
  readonly id: string;
  readonly selection: Selection;
}) {
  return (
    <input
      type="checkbox"
      aria-label={`Select ${id}`}
      checked={ids.has(id)}
      onChange={() => set(ids.symmetricDifference(new Set([id])))}
    />
  );
}

type BarProps = { readonly jobs: readonly Job[]; readonly selection: Selection };

/** Acts on the selected jobs among `jobs`, so never on one that the filter hides. */
export function SelectionBar({ jobs, selection: { ids, set } }: BarProps) {
  const viewer = useContext(CurrentUser);
  const chosen = jobs.filter(({ id }) => ids.has(id));
  const allowed = (operation: OperationName): readonly Job[] =>
    chosen.filter(({ principal, schedule }) => mayOffer(viewer, operation, principal, schedule));
  const unfinished = allowed("Jobs.CancelJob").filter(({ finishedAt }) => finishedAt === 0);
  const finished = allowed("Jobs.RerunJob").filter(
    ({ finishedAt, spec, principal, schedule }) =>
      finishedAt > 0 && (!spec?.here || mayUseAccount(viewer, principal, schedule)),
  );
  const clearing = <Answer extends Pick<Question, "onYes">>(answer: Answer): Answer => ({
    ...answer,
    onYes() {
      set(new Set());
      answer.onYes();
    },
  });
  const confirm = (question: Question | null): void =>
    openQuestion.set(
      question && {
        ...clearing(question),
        ...(question.alternative && { alternative: clearing(question.alternative) }),
      },
    );
  const isAll = chosen.length === jobs.length;
  const newestFirst = (): readonly Job[] =>
    unfinished.toSorted((a, b) => b.submittedOrder - a.submittedOrder);
  return (
    <span className="selection">
      <label>
        <input
          type="checkbox"
          checked={isAll}
          onChange={() => set(new Set(isAll ? [] : jobs.map(({ id }) => id)))}
        />
        Select all
      </label>
      {chosen.length > 0 && <b>{formatCount(chosen.length)} selected</b>}
      {unfinished.length > 0 && (
        <button type="button" onClick={() => confirm(cancelJobs(newestFirst()))}>
          Cancel {formatCount(unfinished.length)}
        </button>
      )}
      {finished.length > 0 && (
        <button type="button" onClick={() => void rerunJobs(finished).then(confirm)}>
          Rerun {formatCount(finished.length)}
        </button>
      )}
    </span>
  );
}
