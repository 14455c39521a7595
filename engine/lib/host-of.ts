/** The host of HOST:PORT. An IPv6 address is returned without its brackets. */
export const hostOf = (address: string): string =>
  address.slice(0, address.lastIndexOf(":")).replaceAll(/[[\]]/g, "");
