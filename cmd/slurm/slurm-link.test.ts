import { afterAll, expect, test } from "bun:test";
import { lstatSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { World } from "../cli/world.ts";
import { slurmLink } from "./slurm-link.ts";

const root = mkdtempSync(join(tmpdir(), "nl-links-"));
afterAll(() => rmSync(root, { recursive: true }));

function directoryWith(name: string, ...files: readonly string[]): string {
  mkdirSync(join(root, name));
  for (const file of files) writeFileSync(join(root, name, file), "");
  return join(root, name);
}

function link(directory: string, PATH: string): Promise<number> {
  const args = { positionals: [directory], jobCommand: [] };
  return slurmLink.start(args, { env: { PATH }, out() {}, err() {} } as unknown as World);
}

test("creates the links, also a second time with them on the PATH", async () => {
  const directory = join(root, "new");

  expect([await link(directory, root), await link(directory, directory)]).toEqual([0, 0]);
  expect(readdirSync(directory).sort()).toEqual([
    "sacct",
    "sbatch",
    "scancel",
    "scontrol",
    "sinfo",
    "squeue",
    "srun",
  ]);
});

test("creates nothing if Slurm is on the PATH, or a name is taken", () => {
  const [slurm, taken] = [directoryWith("slurm", "sbatch"), directoryWith("taken", "srun")];

  expect(() => link(taken, `${root}:${slurm}`)).toThrow(`on the PATH: ${slurm}/sbatch`);
  expect(() => link(taken, root)).toThrow("srun exists and is not a link to nl");
  expect(readdirSync(taken)).toEqual(["srun"]);
});

test("keeps another program named sinfo", async () => {
  const directory = directoryWith("own", "sinfo");

  expect(await link(directory, root)).toBe(0);
  expect(lstatSync(join(directory, "sinfo")).isFile()).toBe(true);
});
