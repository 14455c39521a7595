import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import type { Client } from "../client.ts";
import { ONCE, READ, type UnaryCalls, WRITE } from "../unary-calls.ts";

export type AccessCalls = Pick<
  Client,
  | "createToken"
  | "createLogin"
  | "whoAmI"
  | "issueCertificate"
  | "renewCertificate"
  | "listCredentials"
  | "revokeCredential"
  | "listUsers"
  | "setUser"
  | "removeUser"
>;

/** Who may come in. A token or a certificate whose answer was lost is of no use to anybody. */
export const accessCalls = (calls: UnaryCalls): AccessCalls => ({
  createToken: (request) => calls.call(AccessService.createToken, { note: "", ...request }, WRITE),
  createLogin: () => calls.call(AccessService.createLogin, {}, WRITE),
  whoAmI: () => calls.call(AccessService.whoAmI, {}, READ),
  issueCertificate: (request) => calls.call(AccessService.issueCertificate, request, WRITE),
  renewCertificate: (requestPem) =>
    calls.call(AccessService.renewCertificate, { requestPem }, WRITE),
  listCredentials: () => calls.call(AccessService.listCredentials, {}, READ),
  revokeCredential: (id) => calls.call(AccessService.revokeCredential, { id }, WRITE),
  listUsers: () => calls.call(AccessService.listUsers, {}, READ),
  setUser: (request) => calls.call(AccessService.setUser, request, WRITE),
  removeUser: (name) => calls.call(AccessService.removeUser, { name }, ONCE),
});
