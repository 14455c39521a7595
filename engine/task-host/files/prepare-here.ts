import { chmodSync } from "node:fs";
import { assert } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { INPUTS_VARIABLE } from "../../model/job-spec.ts";
import { prepareCopy } from "../deprecated/prepare-copy.ts";
import type { StartFailure } from "../drivers/task-driver.ts";
import { prepareExternal } from "./prepare-plain.ts";
import { type PreparedSandbox, type Preparing, prepareSandbox } from "./prepare-sandbox.ts";
import { createWorkDirectory } from "./unpack-upload.ts";
import { unpackWork } from "./unpack-work.ts";

type Prepared = Result<PreparedSandbox, StartFailure>;

/**
 * Prepares a job with `here`. Its inputs and the copies of its artifacts are in directories of
 * nl, and only the job's account reads the job's own (ADR-0101). Throws on a disk error.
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
  if (spec.after.length === 0 && !preparing.request.inputs) return ok(prepared);
  const unpack = (where: Preparing): Promise<Prepared> => withInputs(where, prepared);
  const isOwn = account.uid === process.getuid?.();
  let unpacked: Prepared | undefined;
  try {
    unpacked = await (isOwn ? unpack(preparing) : prepareExternal(preparing, unpack));
    return unpacked;
  } finally {
    if (!unpacked?.ok) copyArtifacts.value?.close();
  }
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
