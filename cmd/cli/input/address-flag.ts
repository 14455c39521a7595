import { UsageError } from "../usage-error.ts";

const ADDRESS = /^(\[[0-9a-fA-F:]+\]|[A-Za-z0-9.-]+):(\d{1,5})$/;
const ADDRESSES_MAX = 64;

export function parseAddress(
  flag: string,
  text: string,
): { readonly host: string; readonly port: number } {
  const [, host = "", digits = ""] = ADDRESS.exec(text) ?? [];
  const port = Number(digits);
  if (host !== "" && port > 0 && port < 65_536) return { host, port };
  throw new UsageError(`--${flag} "${text}" is not an address`, "use the form HOST:PORT");
}

/** The comma-separated addresses of `--addr`. */
export function parseAddresses(text: string): readonly string[] {
  const addresses = text
    .split(",")
    .map((address) => address.trim())
    .filter(Boolean);
  for (const address of addresses) parseAddress("addr", address);
  if (addresses.length === 0 || addresses.length > ADDRESSES_MAX) {
    throw new UsageError(`--addr takes 1 to ${ADDRESSES_MAX} addresses`);
  }
  return addresses;
}
