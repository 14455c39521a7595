import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { UsageError } from "../../../cli/usage-error.ts";
import type { World } from "../../../cli/world.ts";
import { nodeSettings } from "../node-settings.ts";

export type GivenSettings = {
  readonly flags?: Readonly<Record<string, string | boolean | readonly string[]>>;
  readonly env?: World["env"];
  /** The text of the configuration file, which messages call `F`. */
  readonly file?: string;
};

/** A node's settings, or all of its error messages. */
export async function readSettings(given: GivenSettings) {
  const printed: string[] = [];
  const directory = mkdtempSync(join(tmpdir(), "nl-settings-"));
  const path = join(directory, "node.yaml");
  if (given.file !== undefined) writeFileSync(path, given.file);
  const file = given.file === undefined ? {} : { config: path };
  const flags = { ...given.flags, ...file };
  const world = { env: given.env ?? {}, err: (text: string) => printed.push(text) };
  try {
    return { ...(await nodeSettings(flags, world as unknown as World)), printed: "", hint: "" };
  } catch (error) {
    printed.push(String(error));
    return {
      config: null,
      givenSettings: null,
      warnings: [],
      printed: printed.join("").replaceAll(path, "F"),
      hint: error instanceof UsageError ? error.hint : "",
    };
  } finally {
    rmSync(directory, { recursive: true });
  }
}
