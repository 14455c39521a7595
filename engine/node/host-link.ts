import { dirname } from "node:path";
import { credentials } from "@grpc/grpc-js";
import { type CallServer, createHostLink } from "../api/nodes/control-link.ts";
import { err } from "../lib/result.ts";
import { nlError } from "../model/error-code.ts";
import type { HostLink } from "../platform/host-link.ts";
import type { LinkedNode } from "../platform/leader-link.ts";
import {
  certificateDirectory,
  loadNodeIdentity,
} from "../security/certificates/certificate-files.ts";
import { AnyServer } from "../transport/grpc/any-server.ts";
import { bunClock } from "./bun-platform.ts";

/** Short, as a lease runs out meanwhile: a server that is frozen costs one of its beats. */
const CALL_MILLIS = 2_000;

/**
 * How the task host in `directory` reaches the cluster while its agent is away: as its node, whose
 * certificate lies beside. That one is read when it is needed, and again after a call that failed.
 */
export function linkOfHost(folder: string, servers: () => readonly LinkedNode[]): HostLink {
  let known: AnyServer | null = null;
  const connect = async (): Promise<AnyServer | null> => {
    const directory = certificateDirectory(dirname(folder));
    const tls = await loadNodeIdentity(directory, bunClock().now());
    if (!tls.ok) return null;
    const { caPem, keyPem, certificatePem } = tls.value;
    const files = [caPem, keyPem, certificatePem].map((pem) => Buffer.from(pem));
    return new AnyServer({
      credentials: credentials.createSsl(...files),
      servers,
      callMillis: CALL_MILLIS,
    });
  };
  const call: CallServer = async (path, request) => {
    known ??= await connect();
    if (known === null) return err(nlError("refused", "cannot read this node's certificate"));
    const answer = await known.call(path, request);
    if (!answer.ok) {
      known.close();
      known = null;
    }
    return answer;
  };
  return createHostLink(call);
}
