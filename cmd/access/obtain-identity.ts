import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import type { Result } from "../../engine/lib/result.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";

type Issued = { readonly certificatePem: string; readonly caPem: string };

/** Creates a key, has `sign` issue its certificate, and saves both. `hint` is for a failed write. */
export async function obtainIdentity<T extends Issued>(
  directory: string,
  sign: (requestPem: string) => Promise<Result<T, NlError>>,
  hint = "",
): Promise<T> {
  const { createKeyRequest } = await import("../../engine/security/certificates/certificates.ts");
  const { saveIdentity } = await import("../../engine/security/certificates/certificate-files.ts");
  const { requestPem, keyPem } = await createKeyRequest();
  const issued = orFail(await sign(requestPem));
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const saved = await saveIdentity(directory, "client", { ...issued, keyPem });
  if (!saved.ok) throw nlFailure("refused", `cannot write ${saved.error.path}`, hint);
  return issued;
}

export function rejectExistingIdentity(directory: string): void {
  if (!existsSync(join(directory, "client.pem"))) return;
  const hint = "specify another directory: --out DIR";
  throw nlFailure("wrong_state", `${directory} already contains a certificate`, hint);
}
