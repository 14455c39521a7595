import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import { type LoginOptions, Provider } from "../security/tokens/provider.ts";
import type { IdentityProvider } from "./log-in.ts";
import { deviceFlow } from "./oidc/device-flow.ts";

/**
 * Obtains a token with the OAuth device authorization flow (RFC 8628). `show` prints the URL to
 * open and the code to enter.
 */
export const deviceToken = (
  provider: IdentityProvider,
  options: LoginOptions,
): Promise<Result<string, NlError>> => Provider.logIn(provider, options, deviceFlow);
