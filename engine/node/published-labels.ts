import { readFile } from "node:fs/promises";
import type { NodeLabels } from "../model/jobs/constraints.ts";
import type { NodeConfig } from "../model/node/node-config.ts";
import { settingsLabels } from "../model/node/server-settings.ts";
import type { Vault } from "../security/secrets/vault.ts";

type Digester = Pick<Vault, "digest">;

/**
 * The labels of a server's settings, which the executor reads about once a second. A password file
 * changes without a reload, so each call also starts to read it for the next.
 */
export async function publishedLabels(
  config: NodeConfig,
  vault: Digester,
): Promise<() => NodeLabels> {
  let password = await passwordDigest(config, vault);
  let known = { given: config.given, password, labels: settingsLabels(config, password) };
  let isReading = false;
  const readPassword = async (): Promise<void> => {
    isReading = true;
    password = await passwordDigest(config, vault);
    isReading = false;
  };
  return () => {
    if (!isReading) void readPassword();
    if (known.given !== config.given || known.password !== password) {
      known = { given: config.given, password, labels: settingsLabels(config, password) };
    }
    return known.labels;
  };
}

async function passwordDigest(
  { notifications }: NodeConfig,
  vault: Digester,
): Promise<string | null> {
  const file = notifications.mail?.login?.passwordFile;
  const text = file === undefined ? null : await readFile(file, "utf8").catch(() => null);
  return text === null ? null : vault.digest(text.replace(/\r?\n$/, ""));
}
