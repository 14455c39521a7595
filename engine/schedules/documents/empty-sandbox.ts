import { acceptedNames, type FailedCheck } from "../../documents/checks.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { TYPE_LABEL } from "../../model/jobs/template-labels.ts";

type Lists = Readonly<Record<"volumes" | "devices" | "artifacts" | "explicit", readonly unknown[]>>;
type Texts = "here" | "image" | "upload" | "driver" | "network" | "gpus" | "approve" | "result";

/** A spec, or its message. */
type Spec = Lists & Pick<JobSpec, "labels"> & Readonly<Record<Texts | "outputs", string>>;

type Jobs = readonly { readonly spec?: Spec | undefined }[];

const EMPTY_SANDBOX: FailedCheck = {
  name: "empty-sandbox",
  sentence:
    "the job would run in an empty sandbox, without your files or a network, and keep nothing; " +
    "to run it on this machine, add --here (in a file, here: .); " +
    "to keep the sandbox, add --driver auto (driver: auto)",
};

/** Nobody watches a scheduled run, so one that can reach nothing would complete for ever. */
export const emptySandbox = (jobs: Jobs): readonly FailedCheck[] =>
  isEmpty(jobs) && !namesDriver(jobs) ? [EMPTY_SANDBOX] : [];

/**
 * The `accept` to store. A stored spec does not show that its default driver was written, so without
 * this name the schedule's own export would be rejected.
 */
export const storedAccept = (jobs: Jobs, accept: string | undefined): string | undefined =>
  isEmpty(jobs) && namesDriver(jobs)
    ? [...new Set([...acceptedNames(accept), EMPTY_SANDBOX.name])].sort().join()
    : accept;

const namesDriver = (jobs: Jobs): boolean => jobs[0]?.spec?.explicit.includes("driver") === true;

function isEmpty(jobs: Jobs): boolean {
  const spec = jobs[0]?.spec;
  if (spec === undefined || jobs.length > 1 || TYPE_LABEL in spec.labels) return false;
  const { here, image, upload, volumes, devices, gpus, approve, result, outputs, artifacts } = spec;
  const given = [here, image, upload, volumes, devices, gpus, approve, result, outputs, artifacts];
  const isDefault = (field: "driver" | "network"): boolean =>
    spec[field] === "" || spec[field] === SPEC_DEFAULTS[field];
  return given.every(({ length }) => length === 0) && isDefault("driver") && isDefault("network");
}
