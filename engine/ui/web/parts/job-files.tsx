import type { Job } from "../../../client/client.ts";
import { formatBytes } from "../../view/format.ts";
import { withBasePath } from "../base-path.ts";
import { withoutOverrides } from "../for-display.ts";
import { problemMessage } from "../request.ts";
import { useRequest } from "../use-request.ts";

type Files = {
  readonly artifacts: readonly { readonly path: string; readonly sizeBytes: number }[];
};

type FilesProps = { readonly job: Job };

/** Download links for a job's artifacts. Renders nothing while it runs or if it declares none. */
export const JobFiles = ({ job }: FilesProps) =>
  job.finishedAt === 0 || (job.spec?.artifacts ?? []).length === 0 ? null : <LeftFiles job={job} />;

function LeftFiles({ job: { id, state } }: FilesProps) {
  const path = `/v1/jobs/${encodeURIComponent(id)}/artifacts`;
  const { value, problem } = useRequest<Files>(path, state);
  const files = value?.artifacts ?? [];
  return (
    <section aria-labelledby="files">
      <h2 id="files">Files</h2>
      {problem === null ? null : <p className="muted">{problemMessage(problem)}</p>}
      {value !== null && files.length === 0 ? <p className="muted">No files.</p> : null}
      <ul className="files">
        {files.map((file) => (
          <li key={file.path}>
            <a href={withBasePath(`${path}/${encodeURIComponent(file.path)}`)} download="">
              {withoutOverrides(file.path)}
            </a>{" "}
            <span className="muted">{formatBytes(file.sizeBytes)}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}
