import { crc32c } from "../../lib/bytes/crc32c.ts";

/**
 * The first line of a snapshot that an operator keeps; the bytes follow as a node stores them.
 *
 *     "nl-snapshot 1 " crc32c:8 hex " " snapshot record as JSON "\n"
 *
 * The checksum covers the JSON; the record has the length and the SHA-256 of the bytes.
 */
export const SNAPSHOT_FILE = "nl-snapshot ";
export const SNAPSHOT_MAGIC = `${SNAPSHOT_FILE}1 `;
export const CRC_DIGITS = 8;

export function encodeSnapshotHead(record: object): Uint8Array {
  const json = JSON.stringify(record);
  const crc = crcText(new TextEncoder().encode(json));
  return new TextEncoder().encode(`${SNAPSHOT_MAGIC}${crc} ${json}\n`);
}

export const crcText = (bytes: Uint8Array): string =>
  crc32c(0, bytes).toString(16).padStart(CRC_DIGITS, "0");
