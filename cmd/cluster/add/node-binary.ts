import { nlFailure } from "../../cli/nl-failure.ts";
import { selfCommand } from "../../cli/process/self-command.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { Replies } from "./messages.ts";

/** The program to install. It is read once, so all hosts get the same one. */
export type NodeBinary = {
  readonly bytes: Uint8Array;
  readonly sha256: string;
  /** As `uname -sm` prints it. */
  readonly system: string;
  /** The path of its dynamic loader, which is that of glibc or of musl. Empty if it has none. */
  readonly loader: string;
};

const ELF_MAGIC = "\x7fELF";
const ELF_MACHINE_OFFSET = 18;
/** The name of the loader is near the start of the file. */
const HEAD_BYTES = 4096;
const SYSTEMS: Readonly<Record<number, string>> = { 62: "Linux x86_64", 183: "Linux aarch64" };
const BINARY_HINT = "specify a Linux binary of nl for the host: --binary FILE";

/** Reads the file of `--binary`, or else the running program. */
export async function readNodeBinary(file: string | null): Promise<NodeBinary> {
  if (file === null && selfCommand().length > 1) {
    throw new UsageError("nl runs from source, so it has no binary to copy", BINARY_HINT);
  }
  const path = file ?? process.execPath;
  const bytes = await Bun.file(path).bytes();
  const isElf = String.fromCharCode(...bytes.subarray(0, ELF_MAGIC.length)) === ELF_MAGIC;
  const system = isElf ? SYSTEMS[bytes[ELF_MACHINE_OFFSET] ?? 0] : undefined;
  if (system === undefined) throw new UsageError(`${path} is not a Linux binary`, BINARY_HINT);
  const head = Buffer.from(bytes.subarray(0, HEAD_BYTES)).toString("latin1");
  const [, loader = ""] = /\0(\/lib\w*\/ld-[\w-]+\.so\.\d)\0/.exec(head) ?? [];
  return { bytes, system, loader, sha256: Bun.SHA256.hash(bytes, "hex") };
}

export function requireSystem(
  { system, loader }: Pick<NodeBinary, "system" | "loader">,
  { system: host, loaders }: Pick<Replies["host"], "system" | "loaders">,
): void {
  requireArchitecture(system, host);
  requireLoader(loader, loaders);
}

function requireArchitecture(system: string, host: string): void {
  if (host === system) return;
  const isSupported = Object.values(SYSTEMS).includes(host);
  throw nlFailure(
    "refused",
    `the host is ${host}, but the binary is for ${system}`,
    isSupported ? BINARY_HINT : "nodes run on Linux, on x86_64 or aarch64",
  );
}

function requireLoader(loader: string, loaders: string): void {
  if (loader === "" || loaders.split(" ").includes(loader)) return;
  const [needed, other] = loader.includes("musl") ? ["musl", "glibc"] : ["glibc", "musl"];
  throw nlFailure(
    "refused",
    `the binary needs ${needed} (${loader}), which the host lacks`,
    `if the host has ${other}, specify the binary of nl for that: --binary FILE`,
  );
}
