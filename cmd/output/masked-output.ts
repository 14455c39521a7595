import type { Client, OutputChunk } from "../../engine/client/client.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";

/** A person recognizes `***`. A program would take it for the job's data. */

const STDERR_STREAM = 2;

export const MASKED_OUTPUT = nlError(
  "output_incomplete",
  "the output is not exact: *** replaces a secret that you may not use",
  "ask a user of the secret to read it, or to share it with nl secret set --users",
);

export const isRedirectedMask = (
  { maskedBytes, stream }: OutputChunk,
  world: Pick<World, "outIsTerminal" | "errIsTerminal">,
): boolean =>
  maskedBytes !== undefined &&
  !(stream === STDERR_STREAM ? world.errIsTerminal : world.outIsTerminal);

/** Runs a command that prints results, and then fails it if it has redirected a masked one. */
export async function failingIfMasked(
  client: Client,
  world: Pick<World, "outIsTerminal">,
  print: (client: Client) => Promise<number>,
): Promise<number> {
  let isMasked = false;
  const readArtifacts: Client["readArtifacts"] = async function* (...request) {
    for await (const chunk of client.readArtifacts(...request)) {
      isMasked ||= chunk.ok && chunk.value.isMasked === true;
      yield chunk;
    }
  };
  const code = await print({ ...client, readArtifacts });
  if (isMasked && !world.outIsTerminal) throw new NlFailure(MASKED_OUTPUT);
  return code;
}
