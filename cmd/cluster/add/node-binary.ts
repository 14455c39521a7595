import { nlFailure } from "../../cli/nl-failure.ts";
import { selfCommand } from "../../cli/process/self-command.ts";
import { UsageError } from "../../cli/usage-error.ts";

/** The program to install. It is read once, so all hosts get the same one. */
export type NodeBinary = {
  readonly bytes: Uint8Array;
  readonly sha256: string;
  /** As `uname -sm` prints it. */
  readonly system: string;
};

const ELF_MAGIC = "\x7fELF";
const ELF_MACHINE_OFFSET = 18;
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
  return { bytes, system, sha256: Bun.SHA256.hash(bytes, "hex") };
}

export function requireSystem({ system }: Pick<NodeBinary, "system">, host: string): void {
  if (host === system) return;
  const isSupported = Object.values(SYSTEMS).includes(host);
  throw nlFailure(
    "refused",
    `the host is ${host}, but the binary is for ${system}`,
    isSupported ? BINARY_HINT : "nodes run on Linux, on x86_64 or aarch64",
  );
}
