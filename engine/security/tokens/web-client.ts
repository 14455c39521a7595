import { readFile } from "node:fs/promises";
import { isMapping } from "../../lib/collections/is-mapping.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { IssuerSettings } from "../../model/node/issuer-settings.ts";

/** The dashboard as a client of an issuer. */
export type WebClient = { readonly id: string; readonly secret: string | undefined };

/**
 * Without a file it is the client of `nl login`. The file is read for each login, so that a new secret
 * needs no restart. An error quotes nothing, because a user who has not signed in reads it.
 */
export async function readWebClient(settings: IssuerSettings): Promise<Result<WebClient, NlError>> {
  const { webClientFile, audience } = settings;
  if (webClientFile === undefined) return ok({ id: audience, secret: undefined });
  const { FAILSAFE_SCHEMA, load } = await import("js-yaml");
  const fields: unknown = await readFile(webClientFile, "utf8")
    // This schema keeps an id of digits as text.
    .then((text) => load(text, { schema: FAILSAFE_SCHEMA }))
    .catch(() => null);
  const { client_id: id, client_secret: secret = "", ...others } = isMapping(fields) ? fields : {};
  const isValid = typeof id === "string" && id !== "" && typeof secret === "string";
  if (isValid && Object.keys(others).length === 0) return ok({ id, secret: secret || undefined });
  return failWith(
    "refused",
    "the file of the setting oidc-web-client is unreadable or invalid",
    "it must have client_id and, optionally, client_secret: nl help single-sign-on",
  );
}
