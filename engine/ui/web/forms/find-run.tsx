import { type SubmitEvent, useState } from "react";
import { problemMessage, request } from "../request.ts";
import { go, queryString } from "../route.ts";

/** The part of `GET /v1/selection` that names a page. */
type Selected = {
  readonly id: string;
  readonly hasFlow: boolean;
  readonly jobs: readonly { readonly id: string }[];
};

/** Opens a schedule's run for a date, as `--date` selects it. */
export function FindRun({ name }: { readonly name: string }) {
  const [date, setDate] = useState("");
  const [error, setError] = useState("");
  const open = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const found = await request<Selected>(
      "GET",
      `/v1/selection${queryString({ word: name, date })}`,
    );
    if (!found.ok) return setError(problemMessage(found.error));
    const { id, hasFlow, jobs } = found.value;
    if (hasFlow) go({ view: "flow", id });
    else if (jobs[0] !== undefined) go({ view: "job", id: jobs[0].id });
    else setError(`the run for ${date} has no jobs`);
  };
  return (
    <form className="find-run" onSubmit={(event) => void open(event)}>
      <label>
        Date of a run{" "}
        <input
          required={true}
          placeholder="YYYY-MM-DD [hh:mm]"
          value={date}
          onChange={({ target }) => setDate(target.value)}
        />
      </label>
      <button type="submit">Open run</button>
      <span className="tone-error" role="alert">
        {error}
      </span>
    </form>
  );
}
