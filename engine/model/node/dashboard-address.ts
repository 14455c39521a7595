import { isLoopback } from "./is-loopback.ts";

type Addresses = {
  readonly proxyUrl: string | null;
  readonly httpAddress: string;
  /** `http://127.0.0.1:PORT`, or empty. */
  readonly webAddress: string;
};

/**
 * The address in a node's links, unless `dashboard-url` is set. A local cluster is used from this
 * machine, where plain HTTP avoids a certificate warning.
 */
export const ownDashboard = ({ proxyUrl, httpAddress, webAddress }: Addresses): string =>
  proxyUrl ?? ((isLoopback(httpAddress) && webAddress) || `https://${httpAddress}`);
