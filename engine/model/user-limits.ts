/**
 * How much of each shared resource one user may hold, so that nobody can use one up. Each limit is
 * far above ordinary use and a fraction of the cluster's own. A user who is over a limit keeps what
 * they have and can update it; only additions are rejected. Administrators are exempt.
 */
export const USER_LIMITS = {
  /** Of 1,000 in the cluster. */
  secrets: 250,
  /** Of 1,000 in the cluster. */
  schedules: 250,
  /** With ten versions each, of 2,000 versions in the cluster. */
  templates: 150,
  /** Tokens and certificates that have not expired, revoked ones included; of 15,000. */
  credentials: 1_500,
  /** On each server. */
  uploadBytes: 4 * 1024 ** 3,
  /** Open streams (output, artifacts, watch, submit) on each server, of 1,000 of each kind. */
  streams: 500,
  /** Calls that wait for a job on each server, of 10,000. */
  waits: 2_500,
} as const;
