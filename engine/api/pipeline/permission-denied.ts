import { type NlError, nlError } from "../../model/error-code.ts";
import { type Principal, ROLES } from "../../security/identity.ts";
import { accessOf } from "../../security/roles.ts";

/** Actions for the methods whose names do not read as a verb and a noun. */
const ACTIONS: Readonly<Record<string, string>> = {
  SubmitStream: "submit jobs",
  SubmitNewer: "submit jobs",
  PlanUpload: "upload files",
  PutUpload: "upload files",
  PutUploadList: "upload files",
  ReadOutput: "read the output of jobs",
  ReadArtifacts: "read the artifacts of jobs",
  WriteInput: "send input to jobs",
  Exchange: "run commands in jobs",
  DropDeadLetters: "drop failed jobs",
  PutTemplate: "apply templates",
  PutSchedule: "apply schedules",
  TransferLeader: "transfer leadership",
  ListLog: "read the Raft log",
  RenewNode: "rotate the certificates of nodes",
  RotateAuthority: "rotate the CA",
};

/** Here `own` means the caller's personal workers. Other nodes do not belong to other users. */
const ON_NODES = ["CreateJoinToken", "RevokeJoinToken", "DrainNode", "UndrainNode", "RemoveMember"];

const SHARED_READS = ["ReadOutput", "ReadArtifacts"];
const TO_SHARE = 'the owner of a schedule can also share it with "team: NAME"';

/** Names the denied action and the roles that allow it, in terms that need no knowledge of RPCs. */
export function permissionDenied(principal: Principal, method: string): NlError {
  const name = method.slice(method.lastIndexOf("/") + 1);
  const subject =
    principal.kind === "node"
      ? `node/${principal.nodeId}`
      : `${principal.name} (${principal.role})`;
  const denied = (action: string, hint: string): NlError =>
    nlError("forbidden", `permission denied: ${subject} may not ${action}`, hint);
  const hasOwn = accessOf(principal, method) === "own";
  const isOnNodes = ON_NODES.includes(name);
  const roles = ROLES.filter((role) => {
    const access = accessOf({ kind: "user", name: "", role }, method);
    return access === "all" || (access === "own" && !hasOwn && !isOnNodes);
  });
  const internal = `call ${method.slice(method.lastIndexOf(".") + 1)}`;
  if (principal.kind === "node") return denied(internal, "use a user's certificate or token");
  if (roles.length === 0) return denied(internal, "this call is internal to the cluster");
  const action = ACTIONS[name] ?? actionOf(name);
  const required = `requires the role ${roles.toReversed().join(" or ")}: nl help roles`;
  const sharing = SHARED_READS.includes(name) ? `; ${TO_SHARE}` : "";
  return hasOwn && !isOnNodes
    ? denied(`${action} of other users`, `access to what other users own ${required}${sharing}`)
    : denied(action, `this ${required}`);
}

/** `CreateJoinToken` becomes "create join tokens". */
const actionOf = (name: string): string =>
  name
    .replace(/\B[A-Z]/g, " $&")
    .toLowerCase()
    .replace(/s?$/, "s");
