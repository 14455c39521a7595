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
  /** Empty: for who asks, with their own role. `lifetimeMillis` 0: 12 hours. */
  createToken(request: {
    readonly user: string;
    readonly role: string;
    readonly lifetimeMillis: number;
    readonly note?: string;
  }): Answer<CreateTokenResponse>;
  /** Where a browser is let in, once. */
  createLogin(): Answer<CreateLoginResponse>;
  whoAmI(): Answer<WhoAmIResponse>;
  issueCertificate(request: IssueCertificateRequest): Answer<IssueCertificateResponse>;
  /** For who asks, by the certificate that they show. */
  renewCertificate(requestPem: string): Answer<IssueCertificateResponse>;
  /** Tokens and certificates: one's own, an administrator's all. */
  listCredentials(): Answer<ListCredentialsResponse>;
  /** `id`: `token/ID` or `certificate/SERIAL`. */
  revokeCredential(id: string): Answer<{ readonly index: number }>;
  listUsers(): Answer<ListUsersResponse>;
  /** `role` empty, `disabled` absent: as it was. */
  setUser(request: {
    readonly name: string;
    readonly role: string;
    readonly disabled?: boolean;
  }): Answer<{ readonly index: number }>;
  removeUser(name: string): Answer<{ readonly index: number }>;
};

/** Who may come in. A token or a certificate whose answer was lost is of no use to anybody. */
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
