import { type ChangeEvent, type SubmitEvent, useId, useMemo, useState } from "react";
import { toYaml } from "../../../lib/text/to-yaml.ts";
import {
  draftCommandLine,
  draftDocument,
  draftError,
  EMPTY_DRAFT,
  type JobDraft,
} from "../job-draft.ts";
import { Copied } from "../parts/copied.tsx";
import { FlowTemplates } from "../parts/flow-templates.tsx";
import { problemMessage, request } from "../request.ts";
import { go } from "../route.ts";
import { toasts } from "../toasts.ts";

type Field = {
  readonly key: Exclude<keyof JobDraft, "run" | "env" | "network">;
  readonly label: string;
  readonly placeholder: string;
};

const FIELDS: readonly Field[] = [
  { key: "name", label: "Name", placeholder: "nightly-report" },
  { key: "image", label: "Image", placeholder: "node default" },
  { key: "cpu", label: "CPUs", placeholder: "0.5" },
  { key: "memory", label: "Memory", placeholder: "256Mi" },
  { key: "timeout", label: "Timeout", placeholder: "1h" },
  { key: "retries", label: "Retries", placeholder: "0" },
];

/** The submit form, with the equivalent job file and command line to learn from and copy. */
export function SubmitPage() {
  const [draft, setDraft] = useState(EMPTY_DRAFT);
  const { error, submit } = useSubmission(draft);
  const id = useId();
  const set =
    (key: keyof JobDraft) =>
    ({ target }: ChangeEvent<Typed>) =>
      setDraft((before) => ({ ...before, [key]: target.value }));
  return (
    <>
      <h1>Submit a job</h1>
      <div className="beside">
        <form onSubmit={(event) => void submit(event)}>
          <label htmlFor={`${id}-run`}>Shell command</label>
          <textarea
            id={`${id}-run`}
            rows={4}
            required={true}
            value={draft.run}
            placeholder="echo hello"
            onChange={set("run")}
          />
          <p className="muted">
            To keep files, write them to <code>$NL_OUTPUTS</code>.
          </p>
          {FIELDS.map(({ key, label, placeholder }) => (
            <label key={key}>
              {label}
              <input value={draft[key]} placeholder={placeholder} onChange={set(key)} />
            </label>
          ))}
          <label>
            Network
            <select value={draft.network} onChange={set("network")}>
              <option value="">none</option>
              <option value="bridge">bridge</option>
            </select>
          </label>
          <label htmlFor={`${id}-env`}>Environment variables (one NAME=VALUE per line)</label>
          <textarea id={`${id}-env`} rows={3} value={draft.env} onChange={set("env")} />
          <p className="tone-error" role="alert">
            {error}
          </p>
          <button type="submit" className="strong">
            Submit
          </button>
        </form>
        <SameThing draft={draft} />
      </div>
      <FlowTemplates />
    </>
  );
}

/** Submits the job and opens its page, or shows the error. */
function useSubmission(draft: JobDraft) {
  const [error, setError] = useState("");
  // Pressed twice, or again after an answer was lost, it is still one job.
  // biome-ignore lint/correctness/useExhaustiveDependencies: another draft is another job
  const key = useMemo(() => crypto.randomUUID(), [draft]);
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const wrong = draftError(draft);
    if (wrong !== "") return setError(wrong);
    const answer = await request<{ readonly id: string }>("POST", "/v1/jobs", {
      body: draftDocument(draft),
      key,
    });
    if (!answer.ok) return setError(problemMessage(answer.error));
    toasts.show(`Submitted ${answer.value.id}`, "ok");
    go({ view: "job", id: answer.value.id });
  };
  return { error, submit };
}

type Typed = HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement;

function SameThing({ draft }: { readonly draft: JobDraft }) {
  return (
    <section aria-label="Equivalent command line and job file">
      <Copied title="Command line" text={draftCommandLine(draft)} />
      <Copied title="Job file: nl submit -f job.yaml" text={toYaml(draftDocument(draft))} />
    </section>
  );
}
