import packageJson from "../../package.json" with { type: "json" };
import { sourceCommit } from "./source-commit.ts";

/** The version of this nl: what nodes register, what `nl version` prints. */
export const VERSION: string = packageJson.version;

export function versionLine(): string {
  const commit = sourceCommit()?.replace(/^(\w{12})\w+/, "$1");
  return commit === undefined ? `nl ${VERSION}` : `nl ${VERSION} (commit ${commit})`;
}
