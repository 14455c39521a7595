import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { type Method, method } from "../pipeline/method.ts";
import { createJoinToken, join, revokeJoinToken } from "./joining.ts";
import { listLog } from "./list-log.ts";
import { listMembers, promoteMember, removeMember } from "./members.ts";
import { getDigest, getStatus } from "./status.ts";
import { transferLeader } from "./transfer-leader.ts";

export const CLUSTER_METHODS: readonly Method[] = [
  method(ClusterService.getStatus, getStatus),
  method(ClusterService.getDigest, getDigest),
  method(ClusterService.transferLeader, transferLeader),
  method(ClusterService.listLog, listLog),
  method(ClusterService.listMembers, listMembers),
  method(ClusterService.createJoinToken, createJoinToken),
  method(ClusterService.revokeJoinToken, revokeJoinToken),
  method(ClusterService.join, join),
  method(ClusterService.promoteMember, promoteMember),
  method(ClusterService.removeMember, removeMember),
];
