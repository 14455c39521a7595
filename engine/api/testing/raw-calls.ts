import { Client, credentials, type ServiceError } from "@grpc/grpc-js";
import { Failure } from "../../../proto/gen/nl/v1/jobs.ts";
import { until } from "../../../tests/cluster/harness/until.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { issueClientCertificate } from "../../security/certificates/certificates.ts";
import { type LiveCluster, value } from "./live-cluster.ts";
import type { Rpc } from "./object-rows.ts";

/** `code` is empty on success; `body` is the whole answer as text. */
export type Reply = { readonly code: string; readonly body: string };

/** The certificate has the admin role, so the user's record decides. */
export async function openChannel(cluster: LiveCluster, user: string): Promise<Client> {
  const now = Date.now() as UnixMillis;
  const leaf = value(await issueClientCertificate(cluster.authority, { user, role: "admin", now }));
  const [ca, key, cert] = [cluster.authority.certificatePem, leaf.keyPem, leaf.certificatePem];
  return new Client(
    cluster.addresses[0] ?? "",
    credentials.createSsl(Buffer.from(ca), Buffer.from(key), Buffer.from(cert)),
    { "grpc.ssl_target_name_override": "nl-cluster", "grpc.use_local_subchannel_pool": 1 },
  );
}

/** The first answer, of a stream too. Batches report a failure inside their answer. */
export function call(channel: Client, rpc: Rpc, fields: object): Promise<Reply> {
  const request = { ...rpc.requestDeserialize(Buffer.alloc(0)), ...fields } as never;
  const { path, requestSerialize, responseDeserialize } = rpc;
  const stream = channel.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  stream.end(request);
  return new Promise((resolve) => {
    stream.on("error", (error: ServiceError) => {
      const [trailer] = error.metadata.get("nl-failure-bin");
      const code = Buffer.isBuffer(trailer) ? Failure.decode(trailer).code : "transport";
      resolve({ code, body: error.message });
    });
    stream.on("data", (response: unknown) => {
      const body = JSON.stringify(response);
      resolve({ code: /"failure":\{"code":"(\w+)"/.exec(body)?.[1] ?? "", body });
      stream.cancel();
    });
    stream.on("status", ({ code }) => code === 0 && setImmediate(resolve, { code: "", body: "" }));
  });
}

const UNDECIDED = ["no_leader", "unreachable", "indefinite"];

/**
 * Like a client, repeats a call until the cluster has allowed or denied it. A busy machine can cause an
 * election. If the object is gone after an unconfirmed call, that call was allowed.
 */
export function decisionOn(channel: Client, rpc: Rpc, fields: object): Promise<Reply> {
  let mayHaveApplied = false;
  return until(`${rpc.path} is allowed or denied`, async () => {
    const reply = await call(channel, rpc, fields);
    mayHaveApplied ||= reply.code === "indefinite";
    if (UNDECIDED.includes(reply.code)) return null;
    return mayHaveApplied && reply.code === "not_found" ? { ...reply, code: "" } : reply;
  });
}
