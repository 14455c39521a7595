import type { Client } from "../../engine/client/client.ts";
import type { ErrorCode } from "../../engine/model/error-code.ts";
import { NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import type { WholeArchive } from "./pack-directory.ts";
import type { UploadArgs } from "./uploads.ts";

type Directory = WholeArchive & {
  readonly path: string;
  /** Where the cluster may have the same directory as one archive. */
  readonly search: { readonly matchesDefinitions: boolean; readonly matchesJobs: boolean };
};

/** After these errors, the command cannot send anything. */
const UNDIVIDED: readonly ErrorCode[] = ["no_cluster", "unauthenticated", "forbidden"];

/**
 * Whether to divide a large directory. Dividing changes its hash, so it stays whole if stored work
 * already has it that way. For the same reason, a cluster that does not respond fails the command.
 *
 * For example, a stored schedule has one archive of 50 MB. The sizes match, so the directory
 * is hashed as one archive. That matches too, and `nl apply` changes nothing. After an edit it is divided.
 */
export async function planDivision(
  directory: Directory,
  context: CommandContext<UploadArgs>,
): Promise<boolean> {
  try {
    return await withClient(context, (client) => requestDivision(client, directory));
  } catch (cause) {
    if (!(cause instanceof NlFailure) || cause.error.code === "too_large") throw cause;
    // A dry run may need no cluster.
    if (UNDIVIDED.includes(cause.error.code) || context.args["dry-run"]) return false;
    throw cause;
  }
}

export async function requestDivision(
  client: Pick<Client, "planUpload">,
  { path, search, totalBytes, hash }: Directory,
): Promise<boolean> {
  const plan = (wholeHash: string) => client.planUpload({ ...search, totalBytes, wholeHash });
  const bySize = await plan("");
  if (!bySize.ok && bySize.error.code === "invalid_argument") {
    throw nlFailure("too_large", `upload: ${path}: ${bySize.error.message}`, bySize.error.hint);
  }
  const { mayDivide, hasMatch } = orFail(bySize);
  if (!mayDivide || !hasMatch) return mayDivide;
  return !orFail(await plan(await hash())).hasMatch;
}
