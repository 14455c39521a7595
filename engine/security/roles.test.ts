import { describe, expect, test } from "bun:test";
import { join } from "node:path";
import type { NodeId } from "../model/ids.ts";
import { type Principal, ROLES } from "./identity.ts";
import { accessOf, mayCall } from "./roles.ts";

const node: Principal = { kind: "node", nodeId: "n1" as NodeId };
const principals: readonly (readonly [string, Principal])[] = [
  ["server", node],
  ["worker", { ...node, isWorker: true }],
  ["personal", { ...node, personal: { owner: "user/bea", storeId: "store" } }],
  ...ROLES.map((role) => [role, { kind: "user", name: "alice", role }] as const),
];

describe("roles", () => {
  test("grant exactly what tests/surface/roles.txt lists", async () => {
    const golden = await Bun.file(join(import.meta.dir, "../../tests/surface/roles.txt")).text();
    const expected = golden.trimEnd().split("\n");

    const enforced = expected.map((line) => {
      const [operation = ""] = line.split(" ");
      const path = `/nl.v1.${operation.replace(".", "/")}`;
      const grants = principals
        .filter(([, principal]) => mayCall(principal, path))
        .map(([column, principal]) => `${column}=${accessOf(principal, path)}`);
      return [operation, ...grants.toSorted()].join(" ");
    });

    expect(enforced).toEqual(expected);
  });

  test("deny every caller a method that is not in the table", () => {
    const unknown = ["", "/", "/nl.v1.Jobs/", "/nl.v1.Jobs/Erase", "Jobs.SubmitJob", "/x/y"];
    const inherited = ["/nl.v1.constructor/name", "/nl.v1.Jobs/toString"];

    for (const method of [...unknown, ...inherited]) {
      for (const [, principal] of principals) expect(mayCall(principal, method)).toBe(false);
    }
  });
});
