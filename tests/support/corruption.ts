import type { Draw } from "./seeded.ts";

/** Damage to a file from a disk, memory or operator error. Null bytes: the file is deleted. */
export type Corruption = { readonly what: string; readonly bytes: Uint8Array | null };

const SECTOR_BYTES = 512;
const PAGE_BYTES = 4096;

/** One bit of one byte. */
export function flipped(bytes: Uint8Array, draw: Draw): Corruption {
  const at = draw(bytes.length);
  const bit = draw(8);
  const corrupted = bytes.slice();
  corrupted[at] = (corrupted[at] ?? 0) ^ (1 << bit);
  return { what: `bit ${bit} of byte ${at} flipped`, bytes: corrupted };
}

export function cutOff(bytes: Uint8Array, draw: Draw): Corruption {
  const length = draw(bytes.length);
  return { what: `cut off at byte ${length}`, bytes: bytes.slice(0, length) };
}

export const zeroedSector = (bytes: Uint8Array, draw: Draw): Corruption =>
  zeroed(bytes, draw, SECTOR_BYTES);

export const zeroedPage = (bytes: Uint8Array, draw: Draw): Corruption =>
  zeroed(bytes, draw, PAGE_BYTES);

export const deleted: Corruption = { what: "deleted", bytes: null };

function zeroed(bytes: Uint8Array, draw: Draw, length: number): Corruption {
  const from = draw(Math.ceil(bytes.length / length)) * length;
  const corrupted = bytes.slice();
  corrupted.fill(0, from, Math.min(from + length, bytes.length));
  return { what: `${length} bytes zeroed at ${from}`, bytes: corrupted };
}
