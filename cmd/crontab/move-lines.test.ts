import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { EXIT_SKIP } from "../../engine/model/jobs/spec-kinds.ts";
import { Repository } from "../apply/testing/repository.ts";
import { runInProcess } from "../cli/testing/run-in-process.ts";
import type { World } from "../cli/world.ts";
import { Steps } from "../print/steps.ts";
import { type Adoption, adoptionDirectory, readAdoption } from "./adoption.ts";
import { flagWords } from "./cluster-flags.ts";
import { readInstalled } from "./crontab-text.ts";
import { type Moved, moveLines } from "./move-lines.ts";
import {
  adopt,
  crontab,
  env,
  exported,
  file,
  repository,
  setUpAdoptedCrontab,
  synced,
  write,
  YEARLY,
} from "./testing/adopted-crontab.ts";
import { CRONTAB } from "./testing/fake-cron.ts";

setUpAdoptedCrontab();

/** Moves the lines 30 s after the start of 2027. */
async function move(...text: readonly string[]): Promise<Moved | undefined> {
  write(...text);
  const world = {
    env,
    now: () => Date.parse("2027-01-01T00:00:30Z"),
    err: (_: string) => {},
    interrupted: new AbortController().signal,
  } as World;
  const directory = adoptionDirectory(env);
  const moving = { directory, world, text, staying: [], sync: ["true"], steps: new Steps(world) };
  let moved: Moved | undefined;
  await repository.call(async (client) => {
    moved = await moveLines(readAdoption(directory) as Adoption, { ...moving, client });
  });
  return moved;
}

test.each([
  ["MAILTO=ann", 2, []],
  ["MAILTO=caf\xe9", 0, [`${YEARLY} x`, `${YEARLY} x`]],
])(
  "a line that is repeated below %j still runs twice after adopt",
  async (between, count, cron) => {
    const moved = await move(`${YEARLY} x`, between, `${YEARLY} x`);

    const lines = readInstalled(env).filter((line) => line.endsWith(" x"));
    expect([moved?.count, lines.length]).toEqual([count, 2]);
    expect(lines.filter((line) => !line.includes("NL_LINE"))).toEqual(cron);
  },
);

test("a run that starts after the move is skipped if cron has started its time", async () => {
  await move(`${YEARLY} x`);
  const words = ["sh", join(adoptionDirectory(env), "start"), "x", "true"];

  const codes = ["2027-01-01T05:45:00+05:45", "2027-01-01T05:46:00+05:45"].map(
    (time) => Bun.spawnSync(words, { env: { ...env, NL_SCHEDULED_AT: time } }).exitCode,
  );

  expect(codes).toEqual([EXIT_SKIP, 0]);
});

test("release waits for a run that has not started, because cron will not start its time", async () => {
  await synced(`${YEARLY} NL_LINE=late exit; x`);
  await repository.nl(["schedule", "run", "late"]);
  let [printed, laterMillis, tableMeanwhile] = ["", 0, ""];

  await runInProcess(["crontab", "release", "-y"], "", {
    env,
    now: () => Date.now() + laterMillis,
    err: (text) => {
      printed += text;
      if (!`${text}`.includes("waiting until nl has started")) return;
      tableMeanwhile = readFileSync(file("table"), "utf8");
      laterMillis = 120_000;
    },
  });

  expect(tableMeanwhile).toContain("NL_LINE=late");
  expect(printed).toContain("a time of late may be skipped");
  expect(readFileSync(file("table"), "utf8")).toBe(`${YEARLY} x\n`);
});

test("adopt changes nothing while the cluster can go back to 1.6.0, which would run no line", async () => {
  const held = await Repository.start(undefined, 14);
  const flags = flagWords(held.connection());
  adopt(held.connection());
  write(`#nl:x ${YEARLY} x`);

  const { code, err } = await crontab(`adopt -y ${flags.join(" ")}`).finally(() => held.stop());

  expect(err).toContain("requires feature level 15");
  expect(code).not.toBe(0);
  expect(readInstalled(env)).toEqual([`#nl:x ${YEARLY} x`]);
});

test("carriage returns and backspaces stay apart from their escapes", async () => {
  const others = ["@reboot y\r", "# \b \\b"];
  await synced(`${YEARLY} NL_LINE=a exit; tr -d '\\r'`, ...others);
  expect(await exported("a")).toContain("\\r");

  await crontab("release -y");

  expect(readFileSync(file("table"), "utf8")).toBe(
    [`${YEARLY} tr -d '\\r'`, ...others, ""].join("\n"),
  );
});

test("a crontab whose exact text is unknown is not written", async () => {
  const text = `${YEARLY} NL_LINE=a exit; x\r`;
  write(text);
  const lacking = repository.write("lacking", {});
  writeFileSync(join(lacking, "crontab"), CRONTAB.replace("$VISUAL table", ""), { mode: 0o755 });

  const { err } = await runInProcess(["crontab", "release", "-y"], "", {
    env: { ...env, PATH: `${lacking}:/usr/bin:/bin` },
  });

  expect(err).toContain("may be a carriage return");
  expect(readFileSync(file("table"), "utf8")).toBe(`${text}\n`);
});
