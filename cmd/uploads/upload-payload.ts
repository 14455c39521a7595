import type { Client } from "../../engine/client/client.ts";
import { nlError } from "../../engine/model/error-code.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { carryLargePayload, payloadTar } from "../../engine/model/large-payload.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { sendUpload } from "./send-upload.ts";

type Payload = {
  readonly payload: Uint8Array;
  /** Where the template's job looks for it: a path, or `stdin`. */
  readonly place: string;
  readonly spec: JobSpec;
};

/** The job with a payload that is too large for the log. */
export async function withLargePayload(
  client: Pick<Client, "putUpload">,
  { payload, place, spec }: Payload,
  world: World,
): Promise<JobSpec> {
  const carried = carryLargePayload(spec, place);
  if (carried === null) {
    const sentence = `the payload is larger than the 64 KiB that this template takes at ${place}`;
    throw new NlFailure(nlError("too_large", sentence, "payload: /work/input in the template"));
  }
  const tar = payloadTar(carried, payload);
  const hash = new Bun.CryptoHasher("sha256").update(tar).digest("hex");
  const bytes = async function* () {
    yield tar;
  };
  const packed = { path: "of the payload", hash, totalBytes: tar.length, listing: null, bytes };
  await sendUpload(client, packed, world);
  return { ...carried.spec, upload: hash };
}
