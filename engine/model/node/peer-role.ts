type Peer = { readonly role: string; readonly nonVoter?: string | undefined };

/** The role alone would hide a learner that is down. */
export const hasVote = ({ role, nonVoter }: Peer): boolean =>
  role !== "learner" && nonVoter === undefined;

/** The role as people read it. Programs see a standby as a learner. */
export const displayedRole = ({ role, nonVoter }: Peer): string =>
  role === "learner" ? (nonVoter ?? role) : role;
