import { err, ok, type Result } from "../../../lib/result.ts";
import { failWith, type NlError } from "../../../model/error-code.ts";
import { CALLER_ENV_LEVEL } from "../../../model/feature-level.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import {
  CALLER_ENV_BYTES_MAX,
  environmentVariables,
  submittedEnvironment,
  withListedVariables,
} from "../../../model/jobs/caller-environment.ts";
import { hasProxyCredential, isProxyVariable } from "../../../model/node/proxy-variables.ts";
import { teamNameOf } from "../../../model/users/team-name.ts";
import { markSpec } from "../../../state/access/restricted-spec.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import type { SubmittedJob } from "../../../state/command.ts";
import { hashBytes } from "../../../state/hash/record-hash.ts";
import { decodeSpec, encodeSpec } from "../../../state/jobs/spec-codec.ts";
import { wireFields } from "../../../state/jobs/spec-wire-fields.ts";
import { submittedSpec } from "../../../state/jobs/submitted-spec.ts";
import { authorOf, type Caller } from "../../pipeline/caller.ts";
import type { ApiContext } from "../../pipeline/context.ts";
import { sealEnvironment } from "../../secrets/sealed-environment.ts";
import { tooNew } from "./admit-spec.ts";
import { withFormerScript } from "./former-script.ts";

type Variables = JobSpec["env"];

/** The `callerEnv` of a submission, which is admitted separately from the rest of its spec. */
export function sentEnvironment(spec: Uint8Array): string | undefined {
  const [field] = wireFields(spec, "callerEnv");
  return field && Buffer.from(field).toString();
}

/** Adds the submitted environment to a job that was admitted without it. The plain text ends here. */
export async function admitEnvironment(
  context: ApiContext,
  caller: Caller,
  { job, sent }: { readonly job: SubmittedJob; readonly sent: string },
): Promise<Result<SubmittedJob, NlError>> {
  const { view } = context.replica;
  if (view.featureLevel < CALLER_ENV_LEVEL) return err(tooNew(CALLER_ENV_LEVEL, view.featureLevel));
  const [entries, spec] = [submittedEnvironment(sent), decodeSpec(job.spec)];
  if (entries === null || !spec.ok || spec.value.here === "") {
    const message = "callerEnv: requires here and the submitter's own environment";
    return failWith("invalid_spec", message, "to repeat a job with its environment: nl rerun");
  }
  if (entries.length > CALLER_ENV_BYTES_MAX) {
    const message = `your environment has ${entries.length} bytes, but --here passes at most ${CALLER_ENV_BYTES_MAX}`;
    return failWith("too_large", message, "leave out a large variable: env -u NAME nl …");
  }
  const principal = authorOf(caller.principal);
  const isTeam = teamNameOf(principal.replace("user/", "")) !== null;
  const variables = environmentVariables(entries);
  const listed = withListedVariables(spec.value, variables);
  const repeated = repeatedForm(view, job, listed);
  if (repeated !== undefined) return ok({ ...job, spec: repeated });
  // Every member can debug the job of a team.
  if (isTeam) return ok({ ...job, spec: encodeSpec(withProxies(listed, variables)) });
  const sealed = await sealEnvironment(context, principal, entries);
  return sealed.ok ? ok(withEnvironment(job, sealed.value)) : sealed;
}

/** `callerEnv` is in its stored form. A job that no longer has `here` gets none. */
export function withEnvironment(job: SubmittedJob, callerEnv: string | undefined): SubmittedJob {
  const spec = callerEnv === undefined ? null : decodeSpec(job.spec);
  if (!spec?.ok || spec.value.here === "") return job;
  return { ...job, spec: encodeSpec({ ...spec.value, callerEnv }) };
}

/** The spec of the first submission, if that had the listed variables: a team's, or one of 1.6.0. */
function repeatedForm(
  view: ClusterView,
  { jobId }: SubmittedJob,
  listed: JobSpec,
): Uint8Array | undefined {
  const known = view.jobs.get(jobId);
  if (known === undefined) {
    const expired = view.expired(jobId);
    if (expired === undefined) return undefined;
    const bytes = encodeSpec(listed);
    const forms = [bytes, withFormerScript(bytes)];
    const isSame = (one: Uint8Array): boolean => hashBytes(one).low === expired.specHash;
    return forms.some((one) => isSame(one) || isSame(markSpec(one, "restricted")))
      ? bytes
      : undefined;
  }
  const first = decodeSpec(submittedSpec(known.spec));
  if (!first.ok) return undefined;
  const again = withProxies(listed, first.value.env);
  const isSame = Bun.deepEquals(first.value.env, again.env);
  return isSame ? encodeSpec(again) : undefined;
}

/** A job that sets one proxy gets no other: programs disagree on which of two spellings counts. */
function withProxies(spec: JobSpec, variables: Variables): JobSpec {
  const written = [...Object.keys(spec.env), ...spec.secrets.map(({ variable }) => variable)];
  if (written.some(isProxyVariable)) return spec;
  const proxies = Object.entries(variables).filter(
    ([name, value]) => isProxyVariable(name) && value !== "" && !hasProxyCredential(value),
  );
  return { ...spec, env: { ...Object.fromEntries(proxies), ...spec.env } };
}
