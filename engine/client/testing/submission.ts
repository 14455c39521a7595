import type { JobId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";

/** What the tests of the client submit. */
export const jobId = "aaaaaaaaaaaa" as JobId;
export const spec: JobSpec = {
  ...SPEC_DEFAULTS,
  name: "test",
  command: ["true"],
  image: "",
  env: {},
  labels: {},
};
