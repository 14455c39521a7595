import {
  AccessService,
  type InviteUserRequest,
  type IssueCertificateRequest,
  type SetUserRequest,
} from "../../../proto/gen/nl/v1/access.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type AccessCalls = ReturnType<typeof accessCalls>;

/** Users and their credentials. */
export const accessCalls = (calls: UnaryCalls) => ({
  /** An empty `user` or `role` defaults to the caller's. A `lifetimeMillis` of 0 means 12 hours. */
  createToken: (request: {
    readonly user: string;
    readonly role: string;
    readonly lifetimeMillis: number;
    readonly note?: string;
  }) => calls.call(AccessService.createToken, { note: "", ...request }),
  /** Creates a single-use login link for a browser. */
  createLogin: () => calls.call(AccessService.createLogin, {}),
  whoAmI: () => calls.call(AccessService.whoAmI, {}),
  issueCertificate: (request: IssueCertificateRequest) =>
    calls.call(AccessService.issueCertificate, request),
  /** Renews the certificate that the caller presents. */
  renewCertificate: (requestPem: string) =>
    calls.call(AccessService.renewCertificate, { requestPem }),
  /** Lists the caller's tokens and certificates, or everyone's for an administrator. */
  listCredentials: () => calls.call(AccessService.listCredentials, {}),
  /** `id`: `token/ID` or `certificate/SERIAL`. */
  revokeCredential: (id: string) => calls.call(AccessService.revokeCredential, { id }),
  /** An empty `role` is that of an existing user, or submitter. An empty `team` is none. */
  inviteUser: (request: InviteUserRequest) => calls.call(AccessService.inviteUser, request),
  listUsers: () => calls.call(AccessService.listUsers, {}),
  /** An empty `role` or an omitted `disabled` leaves that field unchanged. */
  setUser: (request: SetUserRequest) => calls.call(AccessService.setUser, request),
  removeUser: (name: string) => calls.call(AccessService.removeUser, { name }),
  /** Lists the caller's teams, or all for an operator. */
  listTeams: () => calls.call(AccessService.listTeams, {}),
  /** Creates a team, or replaces its members. */
  setTeam: (name: string, members: string[]) =>
    calls.call(AccessService.setTeam, { name, members }),
  removeTeam: (name: string) => calls.call(AccessService.removeTeam, { name }),
  /** Exchanges the caller's personal certificate for one of the team. */
  issueTeamCertificate: (team: string, requestPem: string) =>
    calls.call(AccessService.useTeam, { team, requestPem }),
});
