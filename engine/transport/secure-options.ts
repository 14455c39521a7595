import type { TlsIdentity } from "../security/certificates/certificate-files.ts";

/** TLS options for both ends of a connection between nodes. */
export const secureOptions = ({ caPem, certificatePem, keyPem }: TlsIdentity) => ({
  ca: caPem,
  cert: certificatePem,
  key: keyPem,
  minVersion: "TLSv1.2" as const,
});
