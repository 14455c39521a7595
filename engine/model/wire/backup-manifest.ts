/**
 * A complete backup is a tar archive, encrypted with age. Its entries are, in this order:
 *
 *     backup.json         the manifest
 *     ca.pem, ca-key.pem  as in a server's `certs` directory
 *     snapshot            the file of a plain `nl snapshot save`
 *     uploads/HASH        one for each hash in `uploads`
 */
export const BACKUP_ENTRIES = {
  manifest: "backup.json",
  certificates: "ca.pem",
  keys: "ca-key.pem",
  snapshot: "snapshot",
  upload: (hash: string): string => `uploads/${hash}`,
} as const;

export const BACKUP_FORMAT = 1;

/** Settings that differ from their defaults, as the fields of a configuration file. */
export type GivenSettings = Readonly<Record<string, string | boolean | readonly string[]>>;

export type BackupManifest = {
  readonly format: typeof BACKUP_FORMAT;
  readonly nodes: readonly BackupNode[];
  /** The hashes of archives. A divided upload has several, and its list is in the snapshot. */
  readonly uploads: readonly string[];
  /** Absent in the backups of versions that divide no upload. */
  readonly uploadCount?: number | undefined;
  /** Uploads that the cluster needs, but that no reachable server had. */
  readonly missingUploads: readonly string[];
};

export type BackupNode = {
  readonly id: string;
  readonly isServer: boolean;
  /** Null: the node did not answer, or its version cannot report them. */
  readonly settings: GivenSettings | null;
  /** By setting: the content of a server's file. */
  readonly contents?: Readonly<Record<string, string>> | undefined;
};

/** The number of uploads that a backup has in full. */
export const savedUploads = ({ uploadCount, uploads }: BackupManifest): number =>
  uploadCount ?? uploads.length;

/** Names are restricted because a restore writes them as keys in YAML. */
export function isGivenSettings(value: unknown): value is GivenSettings {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return false;
  return Object.entries(value).every(
    ([name, given]) =>
      /^[a-z][a-z0-9-]*$/.test(name) &&
      (typeof given === "boolean" || [given].flat().every((one) => typeof one === "string")),
  );
}
