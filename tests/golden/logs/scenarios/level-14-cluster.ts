import { assert } from "../../../../engine/lib/assert.ts";
import type { UnixMillis } from "../../../../engine/model/ids.ts";
import { INSTANCE_LABEL } from "../../../../engine/model/node/instance.ts";
import { FORMER_ADMIN } from "../../../../engine/state/access/former-admin.ts";
import { nodeInfo } from "../../../../engine/state/testing/test-cluster.ts";
import { DAY, type Recorder, resetNodes, type Scenario } from "./scenario.ts";

export function addAdminToken({ cluster, send }: Recorder, user: string, days: number) {
  const expiresAt = (cluster.now + days * DAY) as UnixMillis;
  const token = { credentialId: `token/${user}-${days}`, expiresAt };
  send({ kind: "add-credential", ...token, user, role: "admin", note: "" });
  return token;
}

const isFormerAdmin = ({ cluster }: Recorder, user: string): boolean =>
  cluster.state.records(FORMER_ADMIN).has(user);

const revokeAdministrator: Scenario = (log) => {
  log.send({ kind: "revoke-credential", ...addAdminToken(log, "gil", 300), trustedSince: 1 });
  assert(isFormerAdmin(log, "gil"), "the revocation of her last credential ends her rights");
  addAdminToken(log, "gil", 400);
  assert(!isFormerAdmin(log, "gil"), "a new credential restores them");
  log.send({ kind: "set-user", name: "gil", role: "viewer", disabled: false });
  log.send({ kind: "remove-user", name: "gil", trustedSince: 1 });
};

const rejectCopy: Scenario = (log) => {
  const { featureLevel } = log.cluster.state;
  const node = nodeInfo(3, { featureLevel, labels: { [INSTANCE_LABEL]: "clone" } });
  log.send({ kind: "register-node", node });
  for (const instance of ["other", "clone"])
    log.send({ kind: "reject-instance", nodeId: node.nodeId, instance });
  resetNodes(log);
};

export const LEVEL_14_CLUSTER: readonly Scenario[] = [revokeAdministrator, rejectCopy];
