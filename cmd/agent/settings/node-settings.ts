import {
  type NodeConfig,
  type NodeConfigError,
  unsafeSettings,
  validateNodeConfig,
} from "../../../engine/model/node/node-config.ts";
import { loadKeyedCertificate } from "../../../engine/security/certificates/certificate-files.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import {
  failOnErrors,
  type MergedSettings,
  mergeSettings,
  type SettingError,
} from "./merge-settings.ts";
import { nodeConfigOf } from "./node-config-of.ts";
import { variableOf } from "./settings.ts";

export type NodeSettings = Pick<MergedSettings, "invocation" | "givens"> & {
  readonly config: NodeConfig;
  /** What production would refuse, where it is only said. */
  readonly warnings: readonly string[];
};

/** What a node is set to by its command line, the environment and its file; or all that is wrong. */
export async function nodeSettings(typed: Invocation, world: World): Promise<NodeSettings> {
  const { invocation, givens, faults } = await mergeSettings(typed, world);
  failOnErrors(faults, world);
  const config = together(() => nodeConfigOf(invocation), givens);
  const sentenceOf = ({ setting, message }: NodeConfigError): string => {
    const origin = givens.get(setting)?.origin;
    return origin === undefined ? message : `${origin}: ${message}`;
  };
  const valid = validateNodeConfig(config);
  const errors = valid.ok ? [] : valid.error;
  const hint = "nl config show --origin shows who said what";
  failOnErrors(
    errors.map((error) => ({ sentence: sentenceOf(error), hint })),
    world,
  );
  failOnErrors(await certificateErrors(config), world);
  const isStaging = config.profile === "staging";
  return {
    invocation,
    givens,
    config,
    warnings: isStaging ? unsafeSettings(config).map(sentenceOf) : [],
  };
}

/** Settings that miss one another are refused in the words of the place that has the first of them. */
function together<T>(read: () => T, givens: MergedSettings["givens"]): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const flags = [...error.message.matchAll(/--([a-z-]+)/g)].map(([, name = ""]) => name);
    const first = flags.map((name) => givens.get(name)).find((given) => given !== undefined);
    if (first === undefined || first.called.startsWith("--")) throw error;
    const isVariable = first.called === variableOf(first.name);
    const words = error.message.replace(/--([a-z-]+)/g, (_, name: string) =>
      isVariable ? variableOf(name) : name,
    );
    throw new UsageError(isVariable ? words : `${first.origin}: ${words}`, error.hint);
  }
}

/** One that has expired is taken: a node must not stay away for it. */
async function certificateErrors({ ownCertificate }: NodeConfig): Promise<readonly SettingError[]> {
  if (ownCertificate === null) return [];
  const pair = await loadKeyedCertificate(ownCertificate);
  if (pair.ok) return [];
  const { kind, path } = pair.error;
  const isKey = path === ownCertificate.key;
  const why = {
    unreadable: "cannot be read",
    malformed: isKey ? "is no private key in PEM without a passphrase" : "is no certificate in PEM",
    "key-mismatch": "does not belong to the certificate",
    expired: "has expired",
    "other-authority": "is signed by another authority",
  }[kind];
  const hint = "--https-cert takes the certificate first, then its chain; --https-key its key";
  return [{ sentence: `${path} ${why}`, hint }];
}
