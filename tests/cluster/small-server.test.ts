import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { ITEMS_BLOB_BYTES_MAX } from "../../engine/model/job-fields/items-from.ts";
import { ARRAY_COUNT_MAX } from "../../engine/model/job-spec.ts";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { FULL, LIMIT_MILLIS, MIB, SmallServer } from "./small-server/server.ts";

/** The limits of jobs and readers. The readers find the jobs of the test before them. */

const READERS = 1_000;
const OUTPUT_BYTES = 5_000_000;
/** Nearly the whole budget. */
const ELEMENTS = 88_000;

describe.skipIf(isMissing("root", "sandbox"))("a server with 512 MiB", () => {
  let lab: Lab;
  let server: SmallServer;
  let printer = "";

  async function recreate(): Promise<void> {
    await server[Symbol.asyncDispose]();
    server = await SmallServer.start(lab);
  }

  function submitWaiting(count: number, fillerBytes: number) {
    const filler = "x".repeat(fillerBytes);
    const line = (i: number): string =>
      JSON.stringify({ command: ["true"], env: { A: `${i}${filler}` }, require: { disk: "no" } });
    const stdin = Array.from({ length: count }, (_, i) => line(i)).join("\n");
    return server.attempt(["submit", "--jsonl", "-f", "-"], stdin);
  }

  beforeAll(async () => {
    lab = new Lab({ runtime: {} });
    server = await SmallServer.start(lab);
  }, LIMIT_MILLIS);

  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    await lab.close();
  }, LIMIT_MILLIS);

  test(
    "rejects the largest array, and keeps every element of one that fits with the longest items",
    async () => {
      const largest = await server.attempt([
        "submit",
        "--array",
        `${ARRAY_COUNT_MAX}`,
        "--",
        "true",
      ]);
      expect(largest.stderr).toContain("do not fit the memory budget of 128");
      const itemBytes = Math.floor(ITEMS_BLOB_BYTES_MAX / ELEMENTS) - 1;
      const items = Array.from({ length: ELEMENTS }, (_, i) => `${i}`.padEnd(itemBytes, "x"));
      writeFileSync(lab.path("items"), items.join("\n"));
      const job = { command: ["echo", "hello"], array: { items_file: lab.path("items") } };
      const array = (
        await server.attempt(["submit", "-f", "-"], JSON.stringify(job))
      ).stdout.trim();

      await server.nl("wait", array);

      expect(await server.nl("logs", `${array}/0`)).toBe("hello");
      await server.expectAlive("a finished array");
      await server.restart();
      await server.expectAlive("a restart with finished jobs");
      await recreate();
    },
    LIMIT_MILLIS,
  );

  test(
    "opens a cluster that is above its budget, and deletes nothing",
    async () => {
      server.cgroup.limit(1024 * MIB);
      await server.restart();
      expect((await submitWaiting(6_500, 30_000)).code).toBe(0);
      await server.nl("cancel", "--all", "--yes");
      await server.nl("down", "--now");

      server.cgroup.limit(512 * MIB);
      await server.up();

      await server.expectAlive("a start above the budget");
      const { stdout, stderr } = await server.attempt(["status"]);
      expect(stdout).toContain("6500 cancelled");
      expect(stderr).toContain("run nl cluster confirm-budget");
      await recreate();
    },
    LIMIT_MILLIS,
  );

  test(
    "rejects the large jobs that do not fit",
    async () => {
      const { stdout, stderr } = await submitWaiting(5_000, 30_000);

      await server.expectAlive("large waiting jobs");
      expect(stdout.split("\n").length).toBeGreaterThan(4_000);
      expect(stderr).toContain(FULL);
      await server.restart();
      await server.expectAlive("a restart with large jobs");
      await recreate();
    },
    LIMIT_MILLIS,
  );

  test(
    "rejects the small jobs that do not fit",
    async () => {
      printer = await server.nl(
        "submit",
        "--",
        "sh",
        "-c",
        `yes | head -c ${OUTPUT_BYTES}; echo END`,
      );
      await server.nl("wait", printer);

      const { stdout, stderr } = await submitWaiting(90_000, 0);

      await server.expectAlive("small waiting jobs");
      expect(stdout.split("\n").length).toBeGreaterThan(80_000);
      expect(stderr).toContain(FULL);
      expect((await server.attempt(["status"])).stderr).toContain("of its memory budget");
      expect((await server.attempt(["doctor"])).stdout).toContain("of its memory budget");
    },
    LIMIT_MILLIS,
  );

  test(
    "serves a download while more than its turns have stalled",
    async () => {
      const url = `/v1/jobs/${printer}/output`;
      using _ = server.openReaders(url, 40, null);
      // Nothing shows that they have their turns.
      await Bun.sleep(3_000);

      expect(await server.nl("logs", printer)).toEndWith("END");

      await server.expectAlive("a download behind stalled ones");
    },
    LIMIT_MILLIS,
  );

  test.each([
    ["watchers", "/v1/watch?status=0&nodes=0", 50, '"done":true'],
    ["lists", "/v1/jobs?limit=1000", 100, '"nextCursor"'],
    ["downloads", "/v1/jobs/PRINTER/output", 100, "END\n"],
  ])(
    "serves %s in turn, and survives those that stall",
    async (name, path, count, end) => {
      const url = path.replace("PRINTER", printer);
      {
        using readers = server.openReaders(url, count, end);
        await readers.done;
      }
      await server.expectAlive(name);
      using _ = server.openReaders(url, READERS, null);

      // Nothing happens once they have stalled, so this waits for two releases of their turns.
      await Bun.sleep(name === "watchers" ? 22_000 : 8_000);

      await server.expectAlive(`stalled ${name}`);
    },
    LIMIT_MILLIS,
  );
});
