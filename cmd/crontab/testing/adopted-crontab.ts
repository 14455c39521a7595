import { afterAll, beforeAll, beforeEach } from "bun:test";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Repository } from "../../apply/testing/repository.ts";
import { runInProcess } from "../../cli/testing/run-in-process.ts";
import { adoptionDirectory, saveAdoption } from "../adoption.ts";
import { CRONTAB, MEASUREMENT } from "./fake-cron.ts";

export const YEARLY = "0 3 1 1 *";

export let repository: Repository;
export let env: Readonly<Record<string, string>>;

/** Gives each test of a file an adopted crontab without lines, and one cluster to all. */
export function setUpAdoptedCrontab(): void {
  beforeAll(async () => {
    repository = await Repository.start();
    const home = join(repository.root, "home");
    mkdirSync(home);
    writeFileSync(join(home, "crontab"), CRONTAB, { mode: 0o755 });
    env = { HOME: home, PATH: `${home}:/usr/bin:/bin` };
  });
  afterAll(() => repository.stop());

  beforeEach(async () => {
    rmSync(file("denied"), { force: true });
    adopt(repository.connection());
    await synced();
    await crontab("sync");
  });
}

export const file = (name: string): string => join(repository.root, "home", name);

export const adopt = (cluster: Readonly<Record<string, string>>): void =>
  saveAdoption(adoptionDirectory(env), {
    format: 1,
    runner: "",
    lines: {},
    cluster,
    measurement: MEASUREMENT,
  });

/** The clock is in the middle of a minute, at most 30 s from the real one. */
export const crontab = (words: string, laterMillis = 0) =>
  runInProcess(["crontab", ...words.split(" ")], "", {
    env,
    now: () => Math.floor(Date.now() / 60_000) * 60_000 + 30_000 + laterMillis,
  });

export const write = (...lines: readonly string[]): void =>
  writeFileSync(file("table"), lines.map((line) => `${line}\n`).join(""), "latin1");

export async function synced(...lines: readonly string[]): Promise<string> {
  write(...lines);
  return (await crontab("sync -q")).err;
}

export const names = async (): Promise<string> =>
  (await repository.nl(["schedule", "ls", "-q"])).out;
export const exported = async (name: string): Promise<string> =>
  (await repository.nl(["schedule", "export", name])).out;
export const checked = async (name: string, laterMillis = 0): Promise<number> =>
  (await crontab(`check ${name}`, laterMillis)).code;
