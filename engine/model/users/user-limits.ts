/**
 * How much of each shared resource one user may hold, so that no user can exhaust it. Each limit
 * is far above ordinary use and a fraction of the cluster's own. A user who is over a limit keeps
 * what they have and can update it; only additions are rejected. Administrators are exempt.
 */
export const USER_LIMITS = {
  /** The cluster's limit is 1,000. */
  secrets: 250,
  /** The cluster's limit is 1,000. */
  schedules: 250,
  /** Each has up to ten versions. The cluster's limit is 2,000 versions. */
  templates: 150,
  /** Unexpired tokens and certificates, including revoked ones. The cluster's limit is 15,000. */
  credentials: 1_500,
  /** On each server, or its limit on one upload if that is more. */
  uploadBytes: 4 * 1024 ** 3,
  /**
   * Open streams (output, artifacts, watch, submit) per server, which allows 1,000 of each kind.
   */
  streams: 500,
  /** Calls that wait for a job, per server. A server allows 10,000. */
  waits: 2_500,
} as const;
