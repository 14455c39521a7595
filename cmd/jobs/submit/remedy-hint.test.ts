import { expect, test } from "bun:test";
import { remedyHint } from "./remedy-hint.ts";

const settings = { NL_LABEL: "zone=a", NL_ACCOUNT: "ann=ann,bob=root" };
const local = { allow: ["plain"], settings, nodes: [{ id: "n1" }] };

test.each([
  ["nl agent --allow root-user", "nl up --allow plain --allow root-user"],
  ["nl agent --label gpu=h100 --label disk=ssd", "NL_LABEL=zone=a,gpu=h100,disk=ssd nl up"],
  ["nl agent --folder /srv/my data", "NL_FOLDER='/srv/my data' nl up"],
  ["nl agent --folder '/it'\\''s --b'", "NL_FOLDER='/it'\\''s --b' nl up"],
  [
    "restart n1 with nl agent --account bob=ACCOUNT --allow gpus --label zone=b",
    "NL_ACCOUNT=ann=ann,bob=ACCOUNT NL_LABEL=zone=b nl up --allow plain --allow gpus",
  ],
])("under nl up, %p becomes a restart that keeps the saved settings", (remedy, restart) => {
  expect(remedyHint(remedy, local).split("; ")[0]).toBe(`to grant it: ${restart}`);
});

test.each([local, null])("a missing account also has a remedy that needs no root", (cluster) => {
  expect(remedyHint("nl agent --account bob=ACCOUNT", cluster)).toEndWith(
    "; that requires root, so otherwise replace --here with --upload .",
  );
});

test("a remedy keeps its condition", () => {
  expect(remedyHint("if it is shared, nl agent --shared /a", local)).toBe(
    "if it is shared, NL_SHARED=/a nl up",
  );
});

test("a node that was added to the local cluster is not restarted with nl up", () => {
  expect(remedyHint("restart w1 with nl agent --label a=b", local)).toStartWith(
    "restart w1 with nl agent --label a=b (or nl cluster add HOST --label a=b)",
  );
});
