import {
  type HoldAuthoritiesRequest,
  type RenewNodeRequest,
  type RenewNodeResponse,
  UpkeepService,
} from "../../../proto/gen/nl/v1/upkeep.ts";
import { hostOf } from "../../lib/network/host-of.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import type { CertificateFileError } from "../../security/certificates/certificate-files.ts";
import { certifyNode } from "../../security/certificates/certificates.ts";
import type { HeldCertificates } from "../../security/certificates/held-certificates.ts";
import { bindingOf } from "../../security/personal-binding.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import { asThisNode, callOneNode } from "../pipeline/call-node.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";

export const NO_KEY = nlError(
  "refused",
  "this node does not have the CA certificate and its private key",
  "try another server",
);

/** A worker has no CA key: it creates a signing request, which a server signs. */

export const isWorker = ({ roles }: Pick<NodeRecord, "roles">): boolean =>
  roles.length > 0 && !roles.includes("server");

/** Runs on any server. */
export async function renewWorker(
  context: ApiContext,
  caller: Caller,
  node: NodeRecord,
): Promise<Result<RenewNodeResponse, NlError>> {
  const self = asThisNode(context, caller);
  const { id: nodeId, rpcAddress } = node;
  const callWorker = (request: RenewNodeRequest) =>
    callOneNode(context, self, { node, rpc: UpkeepService.renewNode, request });
  const response = await callWorker({ nodeId });
  if (!response.ok) return response;
  const authorities = await context.certificates.authorities();
  const [signing] = authorities.ok ? authorities.value : [];
  if (signing === undefined) return err(NO_KEY);
  const certified = await certifyNode(signing, {
    nodeId,
    isWorker: true,
    personal: bindingOf(node),
    addresses: [hostOf(rpcAddress)],
    now: context.platform.clock.now(),
    requestPem: response.value.requestPem ?? "",
  });
  if (!certified.ok)
    return failWith("refused", `node ${nodeId} sent no certificate signing request`, UPGRADE);
  return callWorker({ nodeId, certificatePem: certified.value });
}

const UPGRADE = "run the same version of nl on that node as on the servers";

/** The part of the renewal that runs on the worker. */
export async function renewHere(
  nodeId: NodeId,
  certificates: HeldCertificates,
  { certificatePem }: RenewNodeRequest,
): Promise<Result<RenewNodeResponse, NlError>> {
  if (certificatePem === undefined) {
    return ok({ nodeId, serial: "", expiresAt: 0, requestPem: await certificates.request() });
  }
  const taken = await certificates.take(certificatePem);
  if (!taken.ok) return err(unchanged(nodeId, taken.error));
  const { id: serial, expiresAt } = taken.value;
  return ok({ nodeId, serial, expiresAt });
}

export async function trustHere(
  nodeId: NodeId,
  certificates: HeldCertificates,
  { authorities }: HoldAuthoritiesRequest,
): Promise<Result<Record<string, never>, NlError>> {
  const trusted = await certificates.trust(authorities.map((one) => one.certificatePem).join(""));
  return trusted.ok ? ok({}) : err(unchanged(nodeId, trusted.error));
}

export const unchanged = (nodeId: NodeId, { kind, path }: CertificateFileError): NlError =>
  nlError(
    "refused",
    `node ${nodeId} cannot replace its certificates: ${path} is ${kind}`,
    "make that file readable and its directory writable for the node",
  );
