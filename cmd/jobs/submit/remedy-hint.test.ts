import { expect, test } from "bun:test";
import type { NodeChange } from "../../../engine/model/node/node-change.ts";
import { remedyHint } from "./remedy-hint.ts";

const settings = { NL_LABEL: "zone=a", NL_ACCOUNT: "ann=ann,bob=root" };
const local = { allow: ["plain"], settings, nodes: [{ id: "n1" }] };

const change = (flags: Record<string, string | string[]>, nodeId = ""): NodeChange => ({
  nodeId,
  settings: Object.entries(flags).flatMap(([name, values]) =>
    [values].flat().map((value) => ({ name, value })),
  ),
  preface: "",
});

test.each([
  ["nl up --allow plain --allow root-user", change({ allow: ["root-user", "root-user"] })],
  ["NL_LABEL=zone=a,gpu=h100,disk=ssd nl up", change({ label: ["gpu=h100", "disk=ssd"] })],
  ["NL_FOLDER='/srv/my data' nl up", change({ folder: "/srv/my data" })],
  ["NL_FOLDER='/it'\\''s --b' nl up", change({ folder: "/it's --b" })],
  [
    "NL_ACCOUNT=ann=ann,bob=ACCOUNT NL_LABEL=zone=b nl up --allow plain --allow gpus",
    change({ account: "bob=ACCOUNT", allow: "gpus", label: "zone=b" }, "n1"),
  ],
])("under nl up, the restart keeps the saved settings: %s", (restart, wanted) => {
  expect(remedyHint(wanted, local).split("; ")[0]).toBe(`to grant it: ${restart}`);
});

test.each([local, null])("a missing account has a remedy that needs no root", (cluster) => {
  expect(remedyHint(change({ account: "bob=ACCOUNT" }), cluster)).toMatch(/the node's own account/);
});

test("a remedy keeps its condition", () => {
  expect(remedyHint({ ...change({ shared: "/a" }), preface: "if it is shared, " }, local)).toBe(
    "if it is shared, NL_SHARED=/a nl up",
  );
});

test("a node that was added to the local cluster is not restarted with nl up", () => {
  expect(remedyHint(change({ label: "a=b" }, "w1"), local)).toStartWith(
    "restart w1 with nl agent --label a=b (or nl cluster add HOST --label a=b)",
  );
});

test("nl up is not suggested when all of its nodes have left", () => {
  expect(remedyHint(change({ label: "a=b" }), { nodes: [] })).not.toContain("nl up");
});

test.each(["", "n1"])("a colleague also gets the command for the owner of nl up: %j", (nodeId) => {
  expect(remedyHint(change({ folder: "/srv" }, nodeId), null)).toEndWith("NL_FOLDER=/srv nl up");
});
