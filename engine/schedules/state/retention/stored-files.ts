import { keptPatterns } from "../../../model/files/outputs.ts";
import { attemptId } from "../../../model/ids.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import type { SeriesMember, StoredFiles } from "../../../state/store/series-index.ts";
import { CONTENT_BYTES_MIN, missingPatterns, UNKNOWN_SHARE } from "../legacy/complete-steps.ts";
import { tasksOf } from "../runs/run-attempts.ts";

/** The series of which these jobs have files. With reruns, a time can be listed twice in one. */
export function storedFiles(view: ClusterView, jobs: readonly Job[]): StoredFiles {
  let lacksReport = false;
  const members = jobs.filter(isCompleted).flatMap((job): readonly SeriesMember[] => {
    const step = specOf(job.spec).name;
    const patterns = keptPatterns(specOf(job.spec));
    if (patterns.length === 0) return [];
    const tasks = tasksOf(view, job)
      .filter(isCompleted)
      .map((task) => filesOfTask(view, task, patterns));
    lacksReport ||= tasks.some(({ hasReport }) => !hasReport);
    const member = (pattern: string, needsContent: boolean, has: (task: TaskFiles) => number) => {
      const count = tasks.reduce((sum, task) => sum + has(task), 0);
      const share = Math.floor((100 * count) / tasks.length);
      return count > 0 ? [{ step, pattern, needsContent, share }] : [];
    };
    return [
      ...member("", true, ({ anyContent }) => anyContent),
      ...patterns.flatMap((pattern, at) => [
        ...member(pattern, false, ({ files }) => files[at] ?? 0),
        ...member(pattern, true, ({ content }) => content[at] ?? 0),
      ]),
    ];
  });
  return { members, lacksReport };
}

const isCompleted = ({ state }: Job): boolean => state === "completed";

/** Each number is 1 if the task has it, 0 if not, or else `UNKNOWN_SHARE`. Lists are by pattern. */
type TaskFiles = {
  readonly hasReport: boolean;
  readonly files: readonly number[];
  readonly content: readonly number[];
  /** The only size that is known without a report. */
  readonly anyContent: number;
};

function filesOfTask(view: ClusterView, task: Job, patterns: readonly string[]): TaskFiles {
  const id = attemptId(task.id, task.run?.attempt ?? 0);
  const reported = view.attempt(id)?.fileReport?.patterns ?? [];
  const blob = view.blobs.of(id, "files");
  // Files that are not in the store yet, or no longer, must not displace any that are.
  const stored = blob === undefined ? UNKNOWN_SHARE : 1;
  if (reported.length === 0) {
    const missing = missingPatterns(view, task);
    // A note names only four patterns, and shortens long ones.
    const others = missing.every((one) => patterns.includes(one)) ? stored : UNKNOWN_SHARE;
    const files = patterns.map((pattern) => (missing.includes(pattern) ? 0 : others));
    const mayHaveContent =
      (blob?.sizeBytes ?? Infinity) >= CONTENT_BYTES_MIN && files.some(Boolean);
    return { hasReport: false, files, content: [], anyContent: mayHaveContent ? stored : 0 };
  }
  const files = reported.map(({ storedCount }) => (storedCount > 0 ? stored : 0));
  const content = reported.map(({ storedBytes }) =>
    storedBytes >= CONTENT_BYTES_MIN ? stored : 0,
  );
  const mayHaveContent = blob ? blob.sizeBytes >= CONTENT_BYTES_MIN : content.some(Boolean);
  return { hasReport: true, files, content, anyContent: mayHaveContent ? stored : 0 };
}
