import { hasProxyCredential, isProxyVariable } from "../../../engine/model/node/proxy-variables.ts";

const CREDENTIAL_NAME =
  /TOKEN(?!IZ)|SECRET|PASS(?:W|PHRASE|_|$)|KEY(?:S?$|_)|CREDENTIAL|AUTH(?!OR_)|COOKIE|WEBHOOK|PRIVATE|_(?:PWD|PAT|DSN)$/i;
const CREDENTIAL_VALUE = /:\/\/[^\s/@]+@|PRIVATE KEY|password=/i;
const TOKEN_COUNT = /^\w*TOKENS\w*=\d{1,9}$/i;

/** A job's variables are stored in the cluster and its backups, so none of these is added silently. */
export const isCredential = (name: string, value = ""): boolean =>
  (CREDENTIAL_NAME.test(name) && !TOKEN_COUNT.test(`${name}=${value}`)) ||
  (isProxyVariable(name) && hasProxyCredential(value)) ||
  CREDENTIAL_VALUE.test(value);
