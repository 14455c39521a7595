import { expect, test } from "bun:test";
import type { World } from "../cli/world.ts";
import { OwnedList } from "./owned-list.ts";

test("a second owner on a later page is shown under a new header", async () => {
  let out = "";
  const world = {
    out(text: string) {
      out += text;
    },
  } as World;
  const printing = { columns: [{ title: "WHY", value: () => "full" }], name: () => "" };
  const list = new OwnedList(printing, { format: "table", world, client: null });

  for (const user of ["ann", "ann", "bob", "ann"]) await list.add([{ principal: `user/${user}` }]);
  list.end();

  expect(out).toBe("WHY\nfull\nfull\nOWNER  WHY\nbob    full\nann    full\n");
});
