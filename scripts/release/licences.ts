import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

type Manifest = {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  readonly licenses?: readonly { readonly type: string }[];
  readonly dependencies?: Readonly<Record<string, string>>;
};

const LICENCE_FILES = ["LICENSE", "LICENCE", "COPYING", "COPYRIGHT", "NOTICE"];
const RULE = "=".repeat(80);

/** The licences of the Bun runtime and of every package that nl depends on, directly or not. */
export function thirdPartyLicences(root: string): string {
  const packages = [...dependencies(root, new Set())].map(packageSection);
  return [
    "The nl binary contains the Bun runtime, and code of the packages below.\n",
    section(`Bun ${Bun.version}`, read(root, "node_modules/bun-types/docs/project/license.mdx")),
    ...[...new Set(packages)].sort(),
  ].join("\n");
}

function dependencies(directory: string, found: Set<string>): ReadonlySet<string> {
  for (const name of Object.keys(manifest(directory).dependencies ?? {})) {
    const installed = resolvePackage(name, directory);
    if (!found.has(installed)) dependencies(installed, found.add(installed));
  }
  return found;
}

function resolvePackage(name: string, from: string): string {
  const candidate = join(from, "node_modules", name);
  if (existsSync(candidate)) return candidate;
  if (from === dirname(from)) throw new Error(`the package ${name} is not installed`);
  return resolvePackage(name, dirname(from));
}

function packageSection(directory: string): string {
  const { name, version, license, licenses } = manifest(directory);
  const declared = license ?? licenses?.map(({ type }) => type).join(", ");
  if (declared === undefined) throw new Error(`${name} ${version} declares no licence`);
  const texts = readdirSync(directory)
    .filter((file) => LICENCE_FILES.some((prefix) => file.toUpperCase().startsWith(prefix)))
    .sort()
    .map((file) => read(directory, file));
  const text = texts.join("\n\n") || "The package includes no licence text.";
  return section(`${name} ${version} (${declared})`, text);
}

const section = (title: string, text: string): string => `${RULE}\n${title}\n${RULE}\n${text}\n`;
const manifest = (directory: string): Manifest => JSON.parse(read(directory, "package.json"));
const read = (...path: readonly string[]): string => readFileSync(join(...path), "utf8").trim();
