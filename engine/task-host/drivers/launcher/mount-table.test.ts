import { expect, test } from "bun:test";
import { MS } from "./linux.ts";
import { MountTable } from "./mount-table.ts";

const table = new MountTable(
  [
    "2 1 0:1 / / rw",
    "3 2 0:1 / /data/hidden rw",
    "4 2 0:1 / /data rw,nodev shared:1",
    "5 4 0:1 / /data/a\\040b rw",
    "6 5 0:1 / /data/a\\040b ro,noexec",
    "7 4 0:1 / /data/private rw unbindable",
    "8 7 0:1 / /data/private/below rw",
    "9 2 0:1 / /database rw",
  ]
    .map((line) => `${line} - tmpfs none rw\n`)
    .join(""),
);

test("a bind has the visible and bindable mounts below its source, with their restrictions", () => {
  expect(table.boundWith("/data")).toEqual([
    { path: "", flags: MS.NODEV },
    { path: "/a b", flags: MS.RDONLY | MS.NOEXEC },
  ]);
  expect(table.boundWith("/").map(({ path }) => path)).toEqual([
    "",
    "/data",
    "/data/a b",
    "/database",
  ]);
});

test("a path has the restrictions of the mount that covers it", () => {
  expect(table.boundWith("/data/hidden/file")).toEqual([{ path: "", flags: MS.NODEV }]);
});
