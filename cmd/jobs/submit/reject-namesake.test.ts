import { expect, test } from "bun:test";
import { MACHINE_LABEL } from "../../../engine/model/jobs/here.ts";
import { BOOT_LABEL, SYSTEM_LABEL } from "../../../engine/model/node/machine-id.ts";
import { Node } from "../../../proto/gen/nl/v1/nodes.ts";
import { locateNodes, usableBy } from "./reject-namesake.ts";

const own = { [BOOT_LABEL]: "now", [SYSTEM_LABEL]: "laptop" };
const rebooted = { ...own, [BOOT_LABEL]: "before" };
const other = { [BOOT_LABEL]: "other", [SYSTEM_LABEL]: "desk" };

const node = (labels: Readonly<Record<string, string>>, status = "ready"): Node =>
  Node.fromPartial({ status, labels: { [MACHINE_LABEL]: "box", ...labels } });

test.each<[string, ReturnType<typeof locateNodes>, readonly Node[]]>([
  ["no node with the name", "here", [node({ ...other, [MACHINE_LABEL]: "desk" })]],
  ["a node from before the machine id changed", "here", [node({ ...own, [SYSTEM_LABEL]: "old" })]],
  ["a node without these labels", "here", [node({})]],
  ["a node that has not started since a reboot", "here", [node(rebooted, "offline")]],
  ["nodes here and elsewhere", "here", [node(own), node(other)]],
  ["a node that shares the directory", "here", [node({ ...other, "nl.shared//home": "" })]],
  ["a node of another machine", "elsewhere", [node(other)]],
  ["a stopped node of another machine", "elsewhere", [node(other, "offline")]],
  ["a clone, or a node just after a reboot", "another boot", [node(rebooted)]],
])("%s is located as %s", (_, location, nodes) => {
  expect(locateNodes(nodes, { name: "box", labels: own, directories: ["/home/bea"] })).toBe(
    location,
  );
});

test("another user's personal worker is no namesake", () => {
  const nodes = [undefined, "user/bea", "user/ann"].map((owner) => ({ ...node(other), owner }));

  expect(usableBy("bea", nodes)).toEqual(nodes.slice(0, 2));
});
