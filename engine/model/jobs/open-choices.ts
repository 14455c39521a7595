import type { JobSpec } from "../job-spec.ts";

/** Where a spec leaves a choice to nl, whose default differs between feature levels (ADR-0194). */

export const hasUploadAndInputs = ({ upload, after }: JobSpec): boolean =>
  upload !== "" && after.length > 0;

export const leavesDriverOpen = ({ driver, image, here }: JobSpec): boolean =>
  driver === "auto" && image === "" && here === "";
