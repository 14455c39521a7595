import type { NotificationSettings } from "../notifications/notification-settings.ts";
import type { NodeConfig } from "./node-config.ts";
import type { BackupSettings } from "./object-store-settings.ts";

/** What stops working on a server that lacks a setting. */
export type Service = "notifications" | "sign-on" | "backups";

export type SharedSetting = {
  /** The value to compare. Without paths of files, which may differ between machines. */
  readonly read: (config: NodeConfig, passwordDigest: string | null) => unknown;
  readonly service?: Service;
  /** A server of `nl cluster add` copies it. */
  readonly isCopied?: true;
  /** The mail settings require each other, so all of them are copied or none. */
  readonly isMail?: true;
  /** It is sent only to the mail server that it was copied with. */
  readonly isLogin?: true;
  /** Records stored by 1.4.0 lack it, so a missing label means unknown. */
  readonly isRecent?: true;
  /** Copies and backups have its content instead of its path. A server stores that in `file`. */
  readonly content?: {
    readonly file: string;
    readonly read: (settings: NotificationSettings) => string;
  };
};

/** By setting. Empty if the setting has no value, and absent if that is unknown. */
export type SettingContents = Readonly<Record<string, string>>;

export const MAIL_PASSWORD = "notify-smtp-password-file";
export const PRIVATE_CA = "notify-ca";
export const PRIVATE_CA_FILE = "inherited-ca.pem";

const DELIVERY = { service: "notifications", isCopied: true } as const;
const MAIL = { ...DELIVERY, isMail: true } as const;

const backupsOf = ({ objectStore }: NodeConfig): BackupSettings | undefined =>
  objectStore === "off" ? undefined : objectStore?.backups;

/**
 * The settings that must be equal on all servers, by the name of the flag (ADR-0135). Proxies and
 * `notify-smtp-helo` belong to one machine. `nl status` compares `store` itself, whose value is public.
 */
export const SHARED_SETTINGS: Readonly<Record<string, SharedSetting>> = {
  "notify-host": { ...DELIVERY, read: ({ notifications }) => notifications.hosts },
  "notify-command": { ...DELIVERY, read: ({ notifications }) => notifications.command },
  [PRIVATE_CA]: {
    ...DELIVERY,
    isRecent: true,
    read: ({ notifications }) => notifications.ca,
    content: { file: PRIVATE_CA_FILE, read: ({ ca = [] }) => ca.join("") },
  },
  "notify-smtp": {
    ...MAIL,
    read: ({ notifications: { mail } }) => mail && `${mail.host} ${mail.port} ${mail.tls}`,
  },
  "notify-smtp-user": {
    ...MAIL,
    isLogin: true,
    read: ({ notifications }) => notifications.mail?.login?.user,
  },
  [MAIL_PASSWORD]: { ...MAIL, isLogin: true, read: (_, password) => password },
  "notify-domain": { ...MAIL, read: ({ notifications }) => notifications.mail?.domains },
  "notify-from": {
    isCopied: true,
    isMail: true,
    read: ({ notifications }) => notifications.mail?.from,
  },
  "dashboard-url": { isCopied: true, read: ({ notifications }) => notifications.dashboardUrl },
  "oidc-*": {
    service: "sign-on",
    read: ({ issuers }) =>
      issuers.map((one) => ({ ...one, webClientFile: one.webClientFile !== undefined })),
  },
  "keep-jobs": { isCopied: true, read: ({ keepJobsMillis }) => keepJobsMillis },
  "copy-limit": { isCopied: true, read: ({ copyLimitBytes }) => copyLimitBytes },
  placement: { isCopied: true, isRecent: true, read: ({ placement }) => placement },
  "backup-recipient": { service: "backups", read: (config) => backupsOf(config)?.recipients },
  "backup-every": { read: (config) => backupsOf(config)?.everyMillis },
  "backup-keep": { read: (config) => backupsOf(config)?.keep },
};

/** The key under which a flag is listed, if it is. */
export const sharedName = (flag: string): string => (flag.startsWith("oidc-") ? "oidc-*" : flag);

export const isCopied = (name: string): boolean => SHARED_SETTINGS[name]?.isCopied === true;

export const isMailSetting = (name: string): boolean => SHARED_SETTINGS[name]?.isMail === true;

export const settingContents = (settings: NotificationSettings): SettingContents =>
  Object.fromEntries(
    Object.entries(SHARED_SETTINGS).flatMap(([name, { content }]) =>
      content ? [[name, content.read(settings)]] : [],
    ),
  );

/** The files of a server's directory that hold these contents. Null for a file that must not exist. */
export const contentFiles = (contents: SettingContents): readonly [string, string | null][] =>
  Object.entries(SHARED_SETTINGS).flatMap(([name, { content }]) =>
    content && name in contents ? [[content.file, contents[name] || null]] : [],
  );
