import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Client, credentials, Client as GrpcClient, type Metadata } from "@grpc/grpc-js";
import type { Submission } from "../../../engine/client/client.ts";
import { SUBMIT_JOB, submissionBytes } from "../../../engine/client/submission-bytes.ts";
import { CLUSTER_SERVER_NAME } from "../../../engine/security/certificates/server-name.ts";
import { Failure } from "../../../proto/gen/nl/v1/jobs.ts";

/** The result of a single call without retries: `ok`, or nl's error code. */
export type Single = {
  readonly code: string;
  readonly message: string;
  readonly grpcStatus: number;
};

/** A plain channel to one node, without failover or retries. */
export function openChannel(address: string, clientDirectory: string): Client {
  const read = (name: string): Buffer => readFileSync(join(clientDirectory, name));
  return new GrpcClient(
    address,
    credentials.createSsl(read("ca.pem"), read("client-key.pem"), read("client.pem")),
    {
      "grpc.ssl_target_name_override": CLUSTER_SERVER_NAME,
      "grpc.default_authority": CLUSTER_SERVER_NAME,
    },
  );
}

/** One submission in one call. */
export function submitOnce(
  channel: Client,
  submission: Submission,
  deadlineMillis = 10_000,
): Promise<Single> {
  const { path, requestSerialize, responseDeserialize } = SUBMIT_JOB;
  const request = submissionBytes(submission);
  if (!request.ok) throw new Error(request.error.message);
  return new Promise((resolve) => {
    channel.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request.value,
      { deadline: Date.now() + deadlineMillis },
      (failure) => {
        if (failure === null) resolve({ code: "ok", message: "", grpcStatus: 0 });
        else resolve({ ...readFailure(failure), grpcStatus: failure.code });
      },
    );
  });
}

function readFailure(failure: { readonly metadata?: Metadata; readonly details: string }) {
  const [trailer] = failure.metadata?.get("nl-failure-bin") ?? [];
  if (!Buffer.isBuffer(trailer)) return { code: "none", message: failure.details };
  const { code, message } = Failure.decode(trailer);
  return { code, message };
}
