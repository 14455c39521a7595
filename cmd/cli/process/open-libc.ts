import { dlopen, type FFIFunction } from "bun:ffi";
import { orNull } from "../../../engine/lib/result.ts";

const LIBRARIES = [
  "libc.so.6",
  "libc.musl-x86_64.so.1",
  "libc.musl-aarch64.so.1",
  "libSystem.dylib",
];

/** These functions of the machine's C library. Null if it has none of the known ones. */
export function openLibc<Symbols extends Record<string, FFIFunction>>(symbols: Symbols) {
  for (const name of LIBRARIES) {
    const library = orNull(() => dlopen(name, symbols));
    if (library !== null) return library.symbols;
  }
  return null;
}
