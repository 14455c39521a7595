import type { Job } from "../../../client/client.ts";
import { keepsFiles } from "../../../model/files/outputs.ts";
import { formatBytes, formatCount } from "../../view/format.ts";
import { withBasePath } from "../base-path.ts";
import { withoutOverrides } from "../for-display.ts";
import { problemMessage } from "../request.ts";
import { useRequest } from "../use-request.ts";
import { Link } from "./link.tsx";

type Files = {
  readonly artifacts: readonly { readonly path: string; readonly sizeBytes: number }[];
};

type FilesProps = { readonly job: Job };

/** An array has no files of its own, and a job that never started has none. */
export const hasFiles = ({ startedAt, finishedAt, elements, spec }: Job): boolean =>
  startedAt > 0 &&
  finishedAt > 0 &&
  elements === undefined &&
  spec !== undefined &&
  keepsFiles(spec);

/** Download links for a job's artifacts. Renders nothing while it runs or if it declares none. */
export const JobFiles = ({ job }: FilesProps) =>
  hasFiles(job) && (
    <section aria-labelledby="files">
      <h2 id="files">Files</h2>
      <FileLinks jobId={job.id} />
    </section>
  );

type LinksProps = {
  readonly jobId: string;
  /** Precedes each path. */
  readonly step?: string;
  /** More files are counted, with a link to the job. */
  readonly max?: number;
};

/** The artifacts of a finished job, with their sizes. */
export function FileLinks({ jobId, step, max = Number.POSITIVE_INFINITY }: LinksProps) {
  const path = `/v1/jobs/${encodeURIComponent(jobId)}/artifacts`;
  const { value, problem } = useRequest<Files>(path, "");
  const files = value?.artifacts ?? [];
  const prefix = step !== undefined && <span className="muted">{step} › </span>;
  const note =
    problem === null ? value !== null && files.length === 0 && "No files" : problemMessage(problem);
  return (
    <ul className="files">
      {note && (
        <li className="muted" title={note}>
          {prefix}
          {note}
        </li>
      )}
      {files.slice(0, max).map((file) => (
        <li key={file.path}>
          {prefix}
          <a href={withBasePath(`${path}/${encodeURIComponent(file.path)}`)} download="">
            {withoutOverrides(file.path)}
          </a>{" "}
          <span className="muted">{formatBytes(file.sizeBytes)}</span>
        </li>
      ))}
      {files.length > max && (
        <li>
          <Link to={{ view: "job", id: jobId }}>{formatCount(files.length - max)} more</Link>
        </li>
      )}
    </ul>
  );
}
