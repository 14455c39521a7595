import type { JobId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";

/** A minimal submission for the client's tests. */
export const jobId = "aaaaaaaaaaaa" as JobId;
export const spec: JobSpec = {
  ...SPEC_DEFAULTS,
  name: "test",
  command: ["true"],
  image: "",
  env: {},
  labels: {},
};
