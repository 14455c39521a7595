/** The host of HOST:PORT. An IPv6 address is returned without its brackets. */
export const hostOf = (address: string): string =>
  address.slice(0, address.lastIndexOf(":")).replaceAll(/[[\]]/g, "");

/** An IPv6 address has brackets only together with a port. The system expects it without. */
export function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
  return { host, port: Number(address.slice(colon + 1)) };
}
