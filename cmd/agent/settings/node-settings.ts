import {
  type NodeConfig,
  type NodeConfigError,
  unsafeSettings,
  validateNodeConfig,
} from "../../../engine/model/node/node-config.ts";
import { loadKeyedCertificate } from "../../../engine/security/certificates/certificate-files.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import {
  failOnErrors,
  type MergedSettings,
  mergeSettings,
  type SettingError,
} from "./merge-settings.ts";
import { withDefaultCa } from "./private-ca.ts";
import { readNodeConfig } from "./read-node-config.ts";
import { envVariableName, type SettingValues } from "./settings.ts";

export type NodeSettings<A = SettingValues> = Pick<MergedSettings<A>, "args" | "givenSettings"> & {
  readonly config: NodeConfig;
  /** Settings that the production profile would reject and staging only warns about. */
  readonly warnings: readonly string[];
};

/** Reads a node's settings from flags, environment and file, or reports all errors. */
export async function nodeSettings<A extends SettingValues>(
  typed: A,
  world: World,
): Promise<NodeSettings<A>> {
  const { args, givenSettings, errors: settingErrors } = await mergeSettings(typed, world);
  failOnErrors(settingErrors, world);
  const read = together(() => readNodeConfig(args), givenSettings);
  const config = withDefaultCa(read, world.env);
  const formatConfigError = ({ setting, message }: NodeConfigError): string => {
    const origin = givenSettings.get(setting)?.origin;
    return origin === undefined ? message : `${origin}: ${message}`;
  };
  const valid = validateNodeConfig(config);
  const errors = valid.ok ? [] : valid.error;
  const hint = "to see where each setting comes from: nl config show --origin";
  failOnErrors(
    errors.map((error) => ({ sentence: formatConfigError(error), hint })),
    world,
  );
  failOnErrors(await certificateErrors(config), world);
  const isStaging = config.profile === "staging";
  return {
    args,
    givenSettings,
    config,
    warnings: isStaging ? unsafeSettings(config).map(formatConfigError) : [],
  };
}

/** Rewords an error about dependent settings for the source of the first setting that it names. */
function together<T>(read: () => T, givenSettings: MergedSettings["givenSettings"]): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const flags = [...error.message.matchAll(/--([a-z-]+)/g)].map(([, name = ""]) => name);
    const first = flags.map((name) => givenSettings.get(name)).find((given) => given !== undefined);
    if (first === undefined || first.called.startsWith("--")) throw error;
    const isVariable = first.called === envVariableName(first.name);
    const words = error.message.replace(/--([a-z-]+)/g, (_, name: string) =>
      isVariable ? envVariableName(name) : name,
    );
    throw new UsageError(isVariable ? words : `${first.origin}: ${words}`, error.hint);
  }
}

/** An expired certificate is accepted, because it must not keep a node from starting. */
async function certificateErrors({ ownCertificate }: NodeConfig): Promise<readonly SettingError[]> {
  if (ownCertificate === null) return [];
  const pair = await loadKeyedCertificate(ownCertificate);
  if (pair.ok) return [];
  const { kind, path } = pair.error;
  const isKey = path === ownCertificate.key;
  const why = {
    unreadable: "cannot be read",
    malformed: isKey ? "is not an unencrypted PEM private key" : "is not a PEM certificate",
    "key-mismatch": "does not match the certificate",
    expired: "has expired",
    "other-authority": "is signed by a different CA",
  }[kind];
  const hint =
    "--https-cert takes the certificate followed by its chain, --https-key its private key";
  return [{ sentence: `${path} ${why}`, hint }];
}
