import { limitReached, type NlError, nlError } from "../../model/error-code.ts";

type Named = { readonly name: string };

/** The error is the same whether or not another user has uploaded it. */
export const notYourUpload = (hash: string): NlError =>
  nlError(
    "forbidden",
    `upload: you have not uploaded ${hash}, or it has expired`,
    "upload it first: use --upload DIR, or POST the tar archive to /v1/uploads/HASH",
  );

export const ACCESS_REJECTIONS = {
  "id-taken": ({ id }: { readonly id: string }) =>
    nlError(
      "job_conflict",
      `the id ${id} belongs to another user`,
      "use another id or idempotency key",
    ),
  "unknown-user": ({ name }: Named) =>
    nlError(
      "not_found",
      `user ${name} not found`,
      `list users with nl user ls; to block a certificate or token of that name: nl user disable ${name}`,
    ),
  "too-many-users": limitReached("users", "remove a user first: nl user rm NAME"),
  "too-many-teams": limitReached("teams", "remove a team first: nl team rm NAME"),
  "unknown-team": ({ name }: Named) => nlError("not_found", `team ${name} not found`, "nl team ls"),
  "not-a-member": ({ name, user }: Named & { readonly user: string }) =>
    nlError(
      "forbidden",
      `${name} is not a member of ${user}`,
      "nl team ls lists your teams; an administrator sets their members: nl team set",
    ),
  "team-name-taken": ({ name, id }: Named & { readonly id: string }) =>
    nlError(
      "refused",
      `the user team:${name} already has the ${id.replace("/", " ")}`,
      "use another name, or revoke that user's credentials: nl certs revoke, nl token revoke",
    ),
  "team-has-schedules": ({ name, id }: Named & { readonly id: string }) =>
    nlError(
      "refused",
      `team ${name} still owns schedules, such as ${id}`,
      "remove them (nl schedule rm), or give them another owner (nl apply --take-over)",
    ),
  "too-many-credentials": limitReached(
    "tokens and certificates",
    "they count until they expire: use shorter lifetimes",
  ),
  /** The caller lost the admin role while the command was in flight. */
  "not-an-admin": ({ name }: Named) =>
    nlError("forbidden", `${name} is no longer an administrator`, "nl whoami"),
  "last-admin": ({ name }: Named) =>
    nlError(
      "refused",
      `${name} may be the last administrator, so this change could not be undone`,
      "add another administrator first: nl user set NAME --role admin",
    ),
  "too-many-archives": ({ limit }: { readonly limit: number }) =>
    nlError(
      "refused",
      `your uploads would have more than ${limit} archives in total`,
      "delete finished jobs with nl rm, or upload a .tar file",
    ),
  /** Decided by the API, which knows the caller's credential. */
  "lesser-credential": ({ nodeId }: { readonly nodeId: string }) =>
    nlError(
      "forbidden",
      `only your personal worker ${nodeId} could run this job, and it requires the admin role while you have that role`,
      "use your certificate or token with the admin role, or have it revoked; nl certs ls and nl token ls list them",
    ),
  /** Decided by the API: the replicated state does not record who sent an archive. */
  "not-your-upload": ({ hash }: { readonly hash: string }) => notYourUpload(hash),
};
