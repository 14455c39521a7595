/** The roles of users, from the highest to the lowest. */
export const ROLES = ["admin", "operator", "submitter", "viewer"] as const;
export type Role = (typeof ROLES)[number];
