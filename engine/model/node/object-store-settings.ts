/** How to reach an S3-compatible service. Null: from the standard `AWS_*` variables. Never a key. */
export type ObjectStoreAccess = {
  readonly endpoint: string | null;
  readonly region: string | null;
  readonly credentialsFile: string | null;
};

export type BackupSettings = {
  /** age public keys. With none, no backups are saved. */
  readonly recipients: readonly string[];
  readonly everyMillis: number;
  readonly keep: number;
};

export type ObjectStoreSettings = ObjectStoreAccess & {
  /** `s3://bucket/prefix`, without a trailing slash. */
  readonly url: string;
  readonly backups: BackupSettings;
};

const OBJECT_URL = /^s3:\/\/[a-z0-9][a-z0-9.-]{1,62}(?:\/(?!\.\.?(?:\/|$))[\w.=-]+)*\/?$/;
const URL_LENGTH_MAX = 800;

/** Returns the URL without a trailing slash, or null if it is invalid. */
export const parseObjectUrl = (text: string): string | null =>
  text.length <= URL_LENGTH_MAX && OBJECT_URL.test(text) ? text.replace(/\/$/, "") : null;

export const isRegionName = (text: string): boolean => /^[\w-]{1,64}$/.test(text);

/** The last part of a URL. */
export const objectName = (url: string): string => url.slice(url.lastIndexOf("/") + 1);

/** A URL without its last part. */
export const parentUrl = (url: string): string => url.slice(0, url.lastIndexOf("/"));

export const dataDirectory = (location: string): string => `${location}/data`;
export const backupDirectory = (location: string): string => `${location}/backups`;

/** The log index comes first, so that names sort by age even if a clock was wrong. */
export const backupName = (index: number, isoTime: string): string =>
  `${String(index).padStart(16, "0")}-${isoTime.replace(/[-:]|\.\d+/g, "")}.age`;

export const isBackupName = (name: string): boolean => /^\d{16}-\d{8}T\d{6}Z\.age$/.test(name);
