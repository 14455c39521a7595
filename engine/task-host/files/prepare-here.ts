import { chmodSync } from "node:fs";
import { assert } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { OUTPUTS_VARIABLE } from "../../model/files/outputs.ts";
import { INPUTS_VARIABLE } from "../../model/job-spec.ts";
import { createOutputs } from "../artifacts/outputs-directory.ts";
import { prepareCopy } from "../deprecated/prepare-copy.ts";
import type { StartFailure } from "../drivers/task-driver.ts";
import { prepareExternal } from "./prepare-plain.ts";
import { type PreparedSandbox, type Preparing, prepareSandbox } from "./prepare-sandbox.ts";
import { createWorkDirectory } from "./unpack-upload.ts";
import { unpackWork } from "./unpack-work.ts";

type Prepared = Result<PreparedSandbox, StartFailure>;

/**
 * Prepares a job with `here`. Its inputs and outputs are in directories of nl, and only the job's
 * account reads the job's own (ADR-0101). Throws on a disk error.
 */
export async function prepareHere(
  preparing: Preparing,
  copier: readonly string[],
): Promise<Prepared> {
  const checked = await prepareSandbox(preparing);
  if (!checked.ok) return checked;
  const { account, spec } = checked.value;
  assert(account !== undefined, "a job with here has an account");
  const copyArtifacts = await prepareCopy(preparing, account, copier);
  if (!copyArtifacts.ok) return err({ kind: "not-started", detail: copyArtifacts.error });
  const prepared = { ...checked.value, copyArtifacts: copyArtifacts.value };
  const hasInputs = spec.after.length > 0 || Boolean(preparing.request.inputs);
  if (!hasInputs && !spec.outputs) return ok(prepared);
  const unpack = async (where: Preparing): Promise<Prepared> => {
    const own = spec.outputs ? withOutputs(where, prepared) : ok(prepared);
    return own.ok && hasInputs ? withInputs(where, own.value) : own;
  };
  const isOwn = account.uid === process.getuid?.();
  let unpacked: Prepared | undefined;
  try {
    unpacked = await (isOwn ? unpack(preparing) : prepareExternal(preparing, unpack));
    return unpacked;
  } finally {
    if (!unpacked?.ok) copyArtifacts.value?.close();
  }
}

function withOutputs({ directory }: Preparing, prepared: PreparedSandbox): Prepared {
  const path = createOutputs(prepared.spec, directory, prepared);
  if (!path.ok) return err({ kind: "not-started", detail: path.error });
  return ok({ ...prepared, variables: { ...prepared.variables, [OUTPUTS_VARIABLE]: path.value } });
}

/** The directory exists even without inputs, so that a path below the variable is never in /. */
async function withInputs(preparing: Preparing, prepared: PreparedSandbox): Promise<Prepared> {
  const { inputs, array } = preparing.request;
  const unpacking = {
    ...preparing,
    hash: "",
    user: prepared,
    isShared: Boolean(array),
    confinesLinks: true,
  };
  const unpacked = inputs ? await unpackWork(unpacking, inputs) : createWorkDirectory(unpacking);
  if (!unpacked.ok) return err({ kind: "not-started", detail: unpacked.error });
  chmodSync(unpacked.value, 0o700);
  return ok({
    ...prepared,
    variables: { ...prepared.variables, [INPUTS_VARIABLE]: unpacked.value },
  });
}
