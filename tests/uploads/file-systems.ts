import { mkdirSync, truncateSync, writeFileSync } from "node:fs";
import { mountImage, run } from "../faults/loop-disk.ts";
import { toolPath } from "../support/requirements.ts";
import { mountSmallDisk } from "../support/small-disk.ts";

/** Each mounts a file system of 2 GiB on a directory of a lab, whose janitor unmounts it. */
export const FILE_SYSTEMS = {
  ext4: (path) => mountNew(path, toolPath("mkfs"), "-m", "0"),
  "ext4 with whole seconds": (path) => mountNew(path, toolPath("mkfs"), "-I", "128"),
  btrfs: (path) => mountNew(path, Bun.which("mkfs.btrfs") ?? "/usr/sbin/mkfs.btrfs"),
  tmpfs: (path) => mountSmallDisk(path, "size=2g"),
  "overlay on tmpfs": mountOverlay,
} satisfies Record<string, (path: string) => void>;

function mountNew(path: string, ...mkfs: readonly string[]): void {
  const image = `${path}.image`;
  writeFileSync(image, "");
  truncateSync(image, 2 * 1024 ** 3);
  run(...mkfs, "-q", image);
  mountImage(image, path, "defaults");
}

function mountOverlay(path: string): void {
  const [layers, names] = [`${path}.layers`, ["lowerdir", "upperdir", "workdir"]];
  mkdirSync(layers);
  mountSmallDisk(layers, "size=2g");
  for (const name of names) mkdirSync(`${layers}/${name}`);
  const options = names.map((name) => `${name}=${layers}/${name}`).join();
  run("mount", "-t", "overlay", "-o", options, "nl-test", path);
}
