import { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { succeeds } from "../../../engine/lib/result.ts";
import type { NodeConfig } from "../../../engine/model/node/node-config.ts";
import { PRIVATE_CA, PRIVATE_CA_FILE } from "../../../engine/model/node/shared-settings.ts";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import type { SettingValues } from "./settings.ts";

/** The file may also contain a private key, which must not leave the machine. */
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[\s\w+/=]+-----END CERTIFICATE-----/g;

export function privateCaFlag(given: SettingValues): readonly string[] | null {
  const file = given[PRIVATE_CA];
  if (file === undefined) return null;
  const ca = certificatesIn(file);
  if (ca.length > 0 && ca.every((pem) => succeeds(() => new X509Certificate(pem)))) return ca;
  const problem = tryReadFile(file) === null ? "cannot be read" : "is not a PEM certificate";
  throw new UsageError(`--${PRIVATE_CA}: ${file} ${problem}`, "name the CA's certificate file");
}

/** Without `notify-ca`, a server has the CA of a copy or a restore, and that of NODE_EXTRA_CA_CERTS. */
export function withDefaultCa(config: NodeConfig, env: World["env"]): NodeConfig {
  const { directory, notifications } = config;
  const usesTls = notifications.hosts.length > 0 || notifications.mail !== undefined;
  if (notifications.ca !== undefined || !usesTls) return config;
  const stored = directory === null ? [] : certificatesIn(join(directory, PRIVATE_CA_FILE));
  // The runtime trusts the variable anyway, and it must not make a copy differ from its source.
  const isCopy = stored.length > 0 && notifications.managedBy === "cluster add";
  const extra = isCopy ? [] : certificatesIn(env["NODE_EXTRA_CA_CERTS"] ?? "");
  const ca = [...new Set([...stored, ...extra])];
  return ca.length === 0 ? config : { ...config, notifications: { ...notifications, ca } };
}

const certificatesIn = (file: string): readonly string[] =>
  (tryReadFile(file)?.match(CERTIFICATE) ?? []).map((pem) => `${pem.replaceAll("\r", "")}\n`);
