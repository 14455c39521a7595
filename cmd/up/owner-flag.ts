import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { identify } from "../../engine/security/identity.ts";
import { clientDirectory, type LocalCluster } from "../data-root/cluster-file.ts";

/** `--owner NAME` for the user whose certificate `nl up` created; empty if the file is missing. */
export function ownerFlag(root: string, { clusterId }: LocalCluster): readonly string[] {
  try {
    const pem = readFileSync(join(clientDirectory(root), "client.pem"));
    const found = identify(new X509Certificate(pem).raw, clusterId);
    return found.ok && found.value.kind === "user" ? ["--owner", found.value.name] : [];
  } catch {
    // Every command reports the missing certificate; here it only removes a permission.
    return [];
  }
}
