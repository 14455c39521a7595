import {
  AccessService,
  type CreateLoginResponse,
  type CreateTokenResponse,
  type IssueCertificateRequest,
  type IssueCertificateResponse,
  type ListCredentialsResponse,
  type ListUsersResponse,
  type WhoAmIResponse,
} from "../../../proto/gen/nl/v1/access.ts";
import type { Answer } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type AccessCalls = {
  /** An empty `user` or `role` defaults to the caller's. A `lifetimeMillis` of 0 means 12 hours. */
  createToken(request: {
    readonly user: string;
    readonly role: string;
    readonly lifetimeMillis: number;
    readonly note?: string;
  }): Answer<CreateTokenResponse>;
  /** Creates a single-use login link for a browser. */
  createLogin(): Answer<CreateLoginResponse>;
  whoAmI(): Answer<WhoAmIResponse>;
  issueCertificate(request: IssueCertificateRequest): Answer<IssueCertificateResponse>;
  /** Renews the certificate that the caller presents. */
  renewCertificate(requestPem: string): Answer<IssueCertificateResponse>;
  /** Lists the caller's tokens and certificates, or everyone's for an administrator. */
  listCredentials(): Answer<ListCredentialsResponse>;
  /** `id`: `token/ID` or `certificate/SERIAL`. */
  revokeCredential(id: string): Answer<{ readonly index: number }>;
  listUsers(): Answer<ListUsersResponse>;
  /** An empty `role` or an omitted `disabled` leaves that field unchanged. */
  setUser(request: {
    readonly name: string;
    readonly role: string;
    readonly disabled?: boolean;
  }): Answer<{ readonly index: number }>;
  removeUser(name: string): Answer<{ readonly index: number }>;
};

/** Users and their credentials. */
export const accessCalls = (calls: UnaryCalls): AccessCalls => ({
  createToken: (request) => calls.call(AccessService.createToken, { note: "", ...request }),
  createLogin: () => calls.call(AccessService.createLogin, {}),
  whoAmI: () => calls.call(AccessService.whoAmI, {}),
  issueCertificate: (request) => calls.call(AccessService.issueCertificate, request),
  renewCertificate: (requestPem) => calls.call(AccessService.renewCertificate, { requestPem }),
  listCredentials: () => calls.call(AccessService.listCredentials, {}),
  revokeCredential: (id) => calls.call(AccessService.revokeCredential, { id }),
  listUsers: () => calls.call(AccessService.listUsers, {}),
  setUser: (request) => calls.call(AccessService.setUser, request),
  removeUser: (name) => calls.call(AccessService.removeUser, { name }),
});
