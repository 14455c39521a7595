import { dirname } from "node:path";
import { type CallServer, createHostLink } from "../api/nodes/control-link.ts";
import { failWith } from "../model/error-code.ts";
import type { HostLink } from "../platform/host-link.ts";
import type { LinkedNode } from "../platform/leader-link.ts";
import {
  certificateDirectory,
  loadNodeIdentity,
} from "../security/certificates/certificate-files.ts";
import { directoryInstance } from "../task-host/lease/machine-labels.ts";
import { AnyServer } from "../transport/grpc/any-server.ts";
import { channelOf } from "../transport/grpc/node-channels.ts";
import { bunClock } from "./bun-platform.ts";

/** Short, because the lease is running out: a frozen server costs one heartbeat. */
const CALL_MILLIS = 2_000;

/**
 * The link that the task host in `directory` uses while its agent is down. It authenticates with
 * the node's certificate, which is read on first use and again after a failed call.
 */
export function linkOfHost(hostDirectory: string, servers: () => readonly LinkedNode[]): HostLink {
  let known: AnyServer | null = null;
  const connect = async (): Promise<AnyServer | null> => {
    const directory = certificateDirectory(dirname(hostDirectory));
    const tls = await loadNodeIdentity(directory, bunClock().now());
    if (!tls.ok) return null;
    return new AnyServer({ credentials: channelOf(tls.value), servers, callMillis: CALL_MILLIS });
  };
  const call: CallServer = async (path, request) => {
    known ??= await connect();
    if (known === null) return failWith("refused", "cannot read this node's certificate");
    const answer = await known.call(path, request);
    if (!answer.ok) {
      known.close();
      known = null;
    }
    return answer;
  };
  const link = createHostLink(call);
  // The directory may be moved while the host runs.
  const instance = directoryInstance(dirname(hostDirectory));
  return { holdTasks: (beat, done) => link.holdTasks({ ...beat, instance }, done) };
}
