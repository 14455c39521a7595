import { join, resolve } from "node:path";
import { readSmallFile } from "../../uploads/read-small-file.ts";

const REMOTE = /^[ \t]*\[remote "(.*)"\][^[]*?^[ \t]*url[ \t]*=[ \t]*"?(.*?)"?[ \t\r]*$/gim;
const URL_PARTS = /^([\w.-]+)(?::\d*)?\/+([^\s?#]+)(?:[?#].*)?$/;
const SCP_PARTS = /^([\w.-]+):\/*([^\s:]+)$/;

/**
 * The names of a repository's remotes, with that of `origin` first. The file is read directly,
 * because a CI container often has no git, or one that distrusts the owner of the checkout.
 */
export function remoteNames(root: string, gitDirectory: string): readonly string[] {
  const remotes = [...readSmallFile(join(gitDirectory, "config")).matchAll(REMOTE)];
  return remotes
    .sort((one, other) => Number(other[1] === "origin") - Number(one[1] === "origin"))
    .flatMap(([, , url = ""]) => remoteName(url, root) ?? []);
}

/**
 * `example.com/acme/shop` for both `git@example.com:acme/shop.git` and an https URL, and the path of
 * a local remote. Null for any other form, in which a credential could not be told from the rest.
 */
export function remoteName(url: string, root: string): string | null {
  const [, scheme, rest = ""] = /^(?:([a-z][\w+]*):\/\/)?(.*)$/i.exec(url) ?? [];
  if (rest === "") return null;
  if (scheme === "file" || (scheme === undefined && !/^[^/]*:/.test(rest)))
    return withoutEnding(resolve(root, rest));
  // A password can contain any character.
  const address = rest.slice(rest.lastIndexOf("@") + 1);
  const [found, host, path] = (scheme === undefined ? SCP_PARTS : URL_PARTS).exec(address) ?? [];
  return found === undefined ? null : withoutEnding(`${host}/${path}`).toLowerCase();
}

const withoutEnding = (path: string): string => path.replace(/\/*(?:\.git)?\/*$/, "");
