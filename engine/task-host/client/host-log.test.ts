import { afterEach, beforeEach, expect, test } from "bun:test";
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NO_PERMISSIONS } from "../../model/node/permissions.ts";
import type { Logger } from "../../platform/logger.ts";
import { HostLog, hostLogPath } from "./host-log.ts";
import { TaskHostClient } from "./task-host-client.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-host-log-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

test("forwards each line once, across agents and after the log was truncated", () => {
  const lines: string[] = [];
  const logger: Logger = { log: (_, message) => lines.push(message) };
  const forward = (): void => new HostLog(directory, logger).forward();

  forward();
  writeFileSync(hostLogPath(directory), "first\n");
  forward();
  appendFileSync(hostLogPath(directory), "second\n");
  forward();
  writeFileSync(hostLogPath(directory), "third\n");
  forward();

  expect(lines).toEqual(["task host: first", "task host: second", "task host: third"]);
});

test("the node's log has the reason why a host cannot start", async () => {
  const { promise, resolve } = Promise.withResolvers<string>();
  const client = new TaskHostClient({
    directory,
    command: ["sh", "-c", "echo out of luck >&2; exit 3"],
    permissions: NO_PERMISSIONS,
    logger: { log: (level, message) => level === "error" && resolve(message) },
  });

  client.start(() => undefined);

  expect(await promise.finally(() => client.stop())).toBe("task host: out of luck");
});
