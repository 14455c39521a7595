import { orNull } from "../../../engine/lib/result.ts";
import { nlFailure } from "../../cli/nl-failure.ts";
import { selfCommand } from "../../cli/process/self-command.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { Replies } from "./messages.ts";

/** The program to install. It is read once, so all hosts get the same one. */
export type NodeBinary = {
  readonly bytes: Uint8Array;
  readonly sha256: string;
  /** It is the running program, because the user named no file. */
  readonly isDefault: boolean;
  /** As `uname -sm` prints it. */
  readonly system: string;
  /** The path of its dynamic loader, which is that of glibc or of musl. Empty if it has none. */
  readonly loader: string;
};

const ELF_MAGIC = "\x7fELF";
const ELF_MACHINE_OFFSET = 18;
/** The offsets of `e_phoff`, `e_phentsize`, `e_phnum` and `p_offset` in a 64-bit file (elf(5)). */
const OFFSETS = { table: 32, entryBytes: 54, entryCount: 56, segment: 8 } as const;
const PT_INTERP = 3;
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
  const loader = isElf ? orNull(() => readLoader(bytes)) : null;
  if (system === undefined || loader === null) {
    throw new UsageError(`${path} is not a Linux binary`, BINARY_HINT);
  }
  return { bytes, system, loader, isDefault: file === null, sha256: Bun.SHA256.hash(bytes, "hex") };
}

export function requireSystem(
  { system, loader }: Pick<NodeBinary, "system" | "loader">,
  { system: host, loaders }: Pick<Replies["host"], "system" | "loaders">,
): void {
  requireArchitecture(system, host);
  requireLoader(loader, loaders);
}

/** Throws or returns null if the file is truncated. */
function readLoader(bytes: Uint8Array): string | null {
  const elf = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const table = Number(elf.readBigUInt64LE(OFFSETS.table));
  for (let number = 0; number < elf.readUInt16LE(OFFSETS.entryCount); number++) {
    const entry = table + number * elf.readUInt16LE(OFFSETS.entryBytes);
    if (elf.readUInt32LE(entry) !== PT_INTERP) continue;
    const start = Number(elf.readBigUInt64LE(entry + OFFSETS.segment));
    const end = elf.indexOf(0, start);
    return end < 0 ? null : elf.toString("utf8", start, end);
  }
  return "";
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
