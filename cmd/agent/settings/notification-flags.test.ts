import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mayNotify } from "../../../engine/model/notifications/notification-settings.ts";
import { notificationFlags } from "./notification-flags.ts";

const root = mkdtempSync(join(tmpdir(), "nl-notify-"));
afterAll(() => rmSync(root, { recursive: true }));

test.each([
  ["cluster.json", [], "run NL_NOTIFY_HOST=b.example nl up"],
  ["n1/added.json", [], "run nl cluster add --notify-host b.example SERVER..."],
  ["n1/added.json", ["a.example"], "--notify-host OTHERS,b.example SERVER..."],
  ["n1/node.json", [], "in their configuration file and run nl config reload"],
])("with %s and the hosts %j, the remedy for a receiver is: %s", (file, hosts, remedy) => {
  const parent = mkdtempSync(join(root, "data-"));
  mkdirSync(join(parent, "n1"));
  writeFileSync(join(parent, file), "{}");
  const flags = { dir: join(parent, "n1"), "notify-host": hosts };

  const settings = notificationFlags(flags);

  expect(mayNotify("https://b.example/", settings)).toMatchObject({
    error: expect.stringContaining(remedy),
  });
});
