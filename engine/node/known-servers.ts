import { randomUUID } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../lib/result.ts";
import type { LinkedNode } from "../platform/leader-link.ts";
import { replaceSynced } from "../storage/node-files.ts";

const serversFile = (directory: string): string => join(directory, "servers.json");

/** Only a worker node has to store the list of servers. */
export const isWorkerOnly = (directory: string): boolean => existsSync(serversFile(directory));

/** Whether the node joined with a token for temporary workers. The cluster's record decides its rights. */
export const isTemporaryWorker = (directory: string): boolean =>
  existsSync(temporaryFile(directory));

export const markTemporary = (directory: string): void =>
  writeFileSync(temporaryFile(directory), "", { mode: 0o600, flush: true });

const temporaryFile = (directory: string): string => join(directory, "temporary");

/** `needsAdmin`: the owner's account holds a credential with the admin role. */
type PersonalOwner = { readonly principal: string; readonly needsAdmin: boolean };

/** Null unless the node joined as a personal worker. The cluster's record decides its rights. */
export const personalOwner = (directory: string): PersonalOwner | null =>
  existsSync(ownerFile(directory))
    ? (JSON.parse(readFileSync(ownerFile(directory), "utf8")) as PersonalOwner)
    : null;

export const markPersonal = (directory: string, owner: PersonalOwner): void => {
  if (packKeyOf(directory) === undefined)
    writeFileSync(packKeyFile(directory), randomUUID(), { mode: 0o600, flush: true });
  writeFileSync(ownerFile(directory), JSON.stringify(owner), { mode: 0o600, flush: true });
};

/** Only a personal worker has one. It never changes, so that sealing a task again gives the same pack. */
export const packKeyOf = (directory: string): string | undefined =>
  existsSync(packKeyFile(directory)) ? readFileSync(packKeyFile(directory), "utf8") : undefined;

const packKeyFile = (directory: string): string => join(directory, "pack.key");

const ownerFile = (directory: string): string => join(directory, "personal.json");

/** The servers of the cluster, as a worker node last learned them. */
export class KnownServers {
  readonly #path: string;
  #list: readonly LinkedNode[];

  constructor(directory: string) {
    this.#path = serversFile(directory);
    this.#list = JSON.parse(readFileSync(this.#path, "utf8")) as readonly LinkedNode[];
  }

  get list(): readonly LinkedNode[] {
    return this.#list;
  }

  learn(servers: readonly LinkedNode[]): void {
    if (servers.length === 0 || JSON.stringify(servers) === JSON.stringify(this.#list)) return;
    this.#list = servers;
    // The disk is full. The next start uses the previous list, which probably has a live server.
    succeeds(() => replaceSynced(this.#path, JSON.stringify(servers)));
  }
}

export const rememberServers = (directory: string, servers: readonly LinkedNode[]): void =>
  replaceSynced(serversFile(directory), JSON.stringify(servers));
