import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { type Method, method } from "../pipeline/method.ts";
import { createLogin, createToken, whoAmI } from "./access.ts";
import {
  issueCertificate,
  listCredentials,
  logIn,
  renewCertificate,
  revokeCredential,
} from "./credentials.ts";
import { rotateAuthority } from "./rotate-authority.ts";
import { listUsers, removeUser, setUser } from "./users.ts";

export const ACCESS_METHODS: readonly Method[] = [
  method(AccessService.createToken, createToken),
  method(AccessService.createLogin, createLogin),
  method(AccessService.whoAmI, whoAmI),
  method(AccessService.issueCertificate, issueCertificate),
  method(AccessService.renewCertificate, renewCertificate),
  method(UpkeepService.rotateAuthority, rotateAuthority),
  method(AccessService.logIn, logIn),
  method(AccessService.listCredentials, listCredentials),
  method(AccessService.revokeCredential, revokeCredential),
  method(AccessService.listUsers, listUsers),
  method(AccessService.setUser, setUser),
  method(AccessService.removeUser, removeUser),
];
