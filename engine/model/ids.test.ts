import { expect, test } from "bun:test";
import { BASE32, mintJobId } from "./ids.ts";

test.each([
  ["sb8690613792", "tb8690613792"],
  ["sb869061379a", "sb869061379a"],
])("the draws %s give %s, which is not reserved for sbatch", (drawn, minted) => {
  const draws = [...drawn].map((letter) => BASE32.indexOf(letter));

  expect<string>(mintJobId(() => draws.shift() ?? 0)).toBe(minted);
});
