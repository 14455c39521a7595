import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { OWN_ETC_FILES } from "../../../engine/model/node/etc-paths.ts";
import {
  NO_PERMISSIONS,
  type Owner,
  type Permissions,
  USER_CACHE,
} from "../../../engine/model/node/permissions.ts";
import { isUserId, USER_ID_MAX } from "../../../engine/model/users/user-ids.ts";
import { isUserName } from "../../../engine/security/user-name.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { clientDirectory } from "../../data-root/cluster-file.ts";
import { gpuFlag } from "./gpu-flags.ts";
import type { SettingValues } from "./settings.ts";

type NodeVolume = { readonly name: string; readonly path: string; readonly isPerUser: boolean };

const PER_USER = ":per-user";

/** The user `nobody`: jobs must not get root's privileges on this machine. */
const NOBODY_ID = 65534;

/** The validated words of `--allow`. */
export function allowFlag(args: SettingValues): readonly string[] {
  const words = (args.allow ?? []).flatMap((list) => list.split(","));
  words.reduce(allow, NO_PERMISSIONS);
  return words;
}

export function permissionFlags(args: SettingValues): Permissions {
  const declared = { ...NO_PERMISSIONS, gpus: gpuFlag(args).length > 0 };
  const volumes = withUserCache((args.volume ?? []).map(parseVolume), args);
  return {
    ...allowFlag(args).reduce(allow, declared),
    volumes: Object.fromEntries(volumes.map(({ name, path }) => [name, path])),
    perUserVolumes: volumes.filter(({ isPerUser }) => isPerUser).map(({ name }) => name),
    folders: (args.folder ?? []).map((text) => {
      const readOnly = text.endsWith(":ro");
      return { path: absolute("folder", readOnly ? text.slice(0, -3) : text), readOnly };
    }),
    etcPaths: (args["sandbox-etc"] ?? []).map(parseEtcPath),
    owner: readOwner(args),
  };
}

function withUserCache(given: readonly NodeVolume[], args: SettingValues): readonly NodeVolume[] {
  const directory = args.dir;
  if (directory === undefined || args.owner === undefined) return given;
  const root = dirname(resolve(directory));
  if (!existsSync(clientDirectory(root)) || given.some(({ name }) => name === USER_CACHE))
    return given;
  return [...given, { name: USER_CACHE, path: join(root, USER_CACHE), isPerUser: true }];
}

const GRANTS = new Map<string, Partial<Permissions>>([
  ["root-user", { rootUser: true }],
  ["host-network", { hostNetwork: true }],
  ["gpus", { gpus: true }],
  ["plain", { plain: true }],
  ["plain-as-root", { plainAsRoot: true }],
  ["none", {}],
]);

function allow(permissions: Permissions, text: string): Permissions {
  if (text.startsWith("device=/dev/")) {
    return { ...permissions, devices: [...permissions.devices, text.slice("device=".length)] };
  }
  if (text.startsWith("uid="))
    return { ...permissions, uids: [...permissions.uids, parseId(text)] };
  if (text.startsWith("gid="))
    return { ...permissions, gids: [...permissions.gids, parseId(text)] };
  const granted = GRANTS.get(text);
  if (granted !== undefined) return { ...permissions, ...granted };
  throw new UsageError(
    `--allow: unknown privilege "${text}"`,
    `one or more of: ${[...GRANTS.keys()].join(", ")}, uid=ID, gid=ID, device=/dev/NAME`,
  );
}

function parseId(text: string): number {
  const id = Number(/^[ug]id=(\d+)$/.exec(text)?.[1]);
  if (isUserId(id) && id !== 0) return id;
  const hint = id === 0 ? "use --allow root-user" : "for example uid=1000,gid=1000";
  throw new UsageError(`--allow: "${text}" needs a number from 1 to ${USER_ID_MAX}`, hint);
}

function parseVolume(text: string): NodeVolume {
  const isPerUser = text.endsWith(PER_USER);
  const [name = "", ...rest] = (isPerUser ? text.slice(0, -PER_USER.length) : text).split("=");
  if (!/^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/.test(name) || rest.length === 0) {
    throw new UsageError(`"${text}" is not NAME=DIR`, "--volume cache=/srv/cache");
  }
  return { name, path: absolute("volume", rest.join("=")), isPerUser };
}

function parseEtcPath(text: string): string {
  const path = resolve("/", text);
  if (!text.startsWith("/") || !path.startsWith("/etc/")) {
    throw new UsageError(
      `--sandbox-etc: ${text} is not a path below /etc`,
      "for example /etc/pip.conf; offer other directories with --folder",
    );
  }
  if (OWN_ETC_FILES.includes(path)) {
    throw new UsageError(`--sandbox-etc: each sandbox has its own ${path}`, "remove this path");
  }
  return path;
}

function absolute(flag: string, path: string): string {
  if (path.startsWith("/")) return path;
  throw new UsageError(`--${flag}: ${path} is not an absolute path`, "for example /srv/data");
}

function readOwner(args: SettingValues): Owner | null {
  const name = args.owner;
  if (name === undefined) return null;
  if (!isUserName(name)) throw new UsageError(`--owner: "${name}" is not a valid user name`);
  const uid = process.getuid?.() || NOBODY_ID;
  return { principal: `user/${name}`, uid, gid: process.getgid?.() || NOBODY_ID };
}

/** Hides the node's directory from jobs, or the whole local cluster with its certificates. */
export function withSealed(permissions: Permissions, directory: string): Permissions {
  const above = dirname(directory);
  const isClusters = existsSync(clientDirectory(above));
  return { ...permissions, sealed: isClusters ? [above] : [directory] };
}
