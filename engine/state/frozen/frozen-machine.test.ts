import { expect, test } from "bun:test";
import { join } from "node:path";
import { $ } from "bun";

test("the frozen machine of 1.6.0 is never edited", async () => {
  const bytes = await Bun.file(join(import.meta.dir, "machine-1.6.0.js")).bytes();

  expect(Bun.CryptoHasher.hash("sha256", bytes, "hex")).toBe(
    "f4d745e4db98f0fe2c6737fdd4bbefbe62b6c31d9d4fedc0d777e15dc5814f53",
  );
});

/** In a process of its own, because other tests load the bundle. */
const LOADS = `
  import { LedCluster } from "../../leader/testing/led-cluster.ts";
  import { createState } from "../create-state.ts";
  import { restoreState } from "../snapshot/restore-state.ts";
  const isLoaded = () => Object.keys(require.cache).some((path) => path.endsWith("machine-1.6.0.js"));
  const bootstrap = { clusterId: "c", clusterName: "c", at: 1, members: [] };

  const cluster = new LedCluster(3);
  cluster.register("n1");
  cluster.join("n4", 4);
  cluster.world.advance(100);
  restoreState(createState(bootstrap), bootstrap);
  const byNewCluster = isLoaded();
  restoreState(createState({ ...bootstrap, featureLevel: 13 }), bootstrap);
  console.log(JSON.stringify({ byNewCluster, byOlderState: isLoaded() }));
`;

test("a new cluster never loads the frozen machine", async () => {
  const loads = await $`${process.execPath} -e ${LOADS}`.cwd(import.meta.dir).json();

  expect(loads).toEqual({ byNewCluster: false, byOlderState: true });
});
