import { expect, test } from "bun:test";
import { createServer } from "node:net";
import { joinedDirectory, ownAddresses } from "./join-defaults.ts";

test("a node that joins is where it reaches a member from, at ports that are free", async () => {
  const member = createServer();
  await new Promise<void>((resolve) => member.listen(0, "127.0.0.1", resolve));
  const address = member.address();
  const port = typeof address === "object" ? address?.port : 0;

  // Nobody listens on the first one.
  const { rpcAddress, httpAddress } = await ownAddresses(["127.0.0.1:1", `127.0.0.1:${port}`]);

  const [, rpcPort = ""] = /^127\.0\.0\.1:(\d+)$/.exec(rpcAddress) ?? [];
  expect(Number(rpcPort)).toBeGreaterThanOrEqual(7171);
  expect(httpAddress).toBe(`127.0.0.1:${Number(rpcPort) + 10}`);
  member.close();
});

test("without a member that answers it says so", async () => {
  await expect(ownAddresses(["127.0.0.1:1"])).rejects.toThrow("nobody answers there");
});

test("its data lies in the directory for nl's data, beside that of a local cluster", () => {
  expect(joinedDirectory({ NL_DATA_DIR: "/srv/nl" })).toBe("/srv/nl/node");
  expect(joinedDirectory({ XDG_DATA_HOME: "/srv" })).toBe("/srv/nl/node");
});
