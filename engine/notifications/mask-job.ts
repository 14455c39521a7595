import { withoutFileNames } from "../model/legacy/without-file-names.ts";
import type { Mask } from "../model/notifications/mask-values.ts";
import type { ReportedJob } from "../platform/notifier.ts";

/**
 * Masks the free text of a job. Without a mask the details are left out, because they can quote
 * what the job wrote. The detail of an attempt without a `FileReport` also has the names of files.
 */
export function maskJob(job: ReportedJob, mask: Mask | null): ReportedJob {
  const maskDetail = (detail: string): string => withoutFileNames(mask?.(detail) ?? "");
  const maskInput = (input: string): string => mask?.(input) ?? input;
  const parameters = Object.entries(job.parameters).map(([name, text]) => [name, maskInput(text)]);
  return {
    ...job,
    detail: maskDetail(job.detail),
    parameters: Object.fromEntries(parameters),
    failedElements: job.failedElements.map((element) => ({
      ...element,
      detail: maskDetail(element.detail),
      item: element.item && maskInput(element.item),
    })),
  };
}
