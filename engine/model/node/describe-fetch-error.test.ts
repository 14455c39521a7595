import { expect, test } from "bun:test";
import { describeFetchError } from "./describe-fetch-error.ts";

test.each([
  ["UNABLE_TO_VERIFY_LEAF_SIGNATURE", /^UNABLE_TO_VERIFY_LEAF_SIGNATURE .*NODE_EXTRA_CA_CERTS/],
  ["ERR_PROXY_TUNNEL", /^ERR_PROXY_TUNNEL .*HTTPS_PROXY/],
  ["CERT_HAS_EXPIRED", /^CERT_HAS_EXPIRED$/],
])("keeps the code %s and adds only a remedy that applies", (code, description) => {
  expect(describeFetchError(code)).toMatch(description);
});
