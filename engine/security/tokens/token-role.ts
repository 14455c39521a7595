import { type NlError, nlError } from "../../model/error-code.ts";

/** The error for a node that joins with a token of another role. Null if the roles match. */
export function rejectTokenRole(tokenRole: string, nodeRole: string): NlError | null {
  if (tokenRole === nodeRole) return null;
  return tokenRole === "worker" ? WORKER_TOKEN : SERVER_TOKEN;
}

const WORKER_TOKEN = nlError(
  "refused",
  "this token is for a worker node",
  "join with --roles worker, or create a server token: nl cluster join",
);

const SERVER_TOKEN = nlError(
  "refused",
  "this token is for a server",
  "to create a worker token: nl cluster join --worker",
);
