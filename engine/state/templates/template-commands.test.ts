import { expect, test } from "bun:test";
import type { CommandBody } from "../command.ts";
import { TestCluster } from "../testing/test-cluster.ts";
import { TEMPLATE } from "./template.ts";

function cluster() {
  const inner = new TestCluster();
  return {
    run: (body: CommandBody) => inner.change(body, { principal: "user/alice" }).outcomes[0],
    versions: () => [...inner.state.records(TEMPLATE).values()].map(({ id }) => id),
  };
}

const put = (definition: string) => ({ kind: "put-template", name: "x", definition }) as const;

test("a change creates a version, an identical put does not, and old versions are evicted", () => {
  const { run, versions } = cluster();

  expect(run(put("1"))).toMatchObject({ kind: "ok", existed: false });
  expect(run(put("1"))).toMatchObject({ kind: "ok", existed: true });
  expect(versions()).toEqual(["x"]);
  for (let i = 2; i <= 12; i++) run(put(`${i}`));

  expect(versions().sort()).toEqual([
    ...["x", "x@10", "x@11", "x@3", "x@4", "x@5", "x@6", "x@7", "x@8", "x@9"],
  ]);
  expect(run({ kind: "remove-template", name: "x" })).toMatchObject({ kind: "ok" });
  expect(versions()).toEqual([]);
  expect(run({ kind: "remove-template", name: "x" })).toMatchObject({
    rejection: { kind: "unknown-template" },
  });
});

test("the total size of all templates is limited", () => {
  const { run } = cluster();
  const large = "x".repeat(1024 * 1024);

  const kinds = Array.from({ length: 17 }, (_, i) => run({ ...put(large), name: `t${i}` })?.kind);

  expect(kinds.indexOf("refused")).toBe(16);
});
