import { expect, onTestFinished, test } from "bun:test";
import { Lab } from "../cluster/harness/lab.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { grow } from "./machines/growth.ts";
import { Site } from "./machines/site.ts";

const TEST_MILLIS = 480_000;
/** Small output is stored in a bundle, and large output in a file of its own. */
const OUTPUT_BYTES = { n2: 30, n3: 300_000 };

test.skipIf(isMissing("root", "ip", "nft", "ssh", "sshd"))(
  "a recovery on the first machine keeps the data of its other nodes, and nl up works",
  async () => {
    const lab = new Lab();
    onTestFinished(() => lab.close());
    const site = await Site.create(lab, { desk: "none", a: "none", b: "none" });
    await grow(site, { localNodes: 3, hasThirdServer: true, steps: ["add a", "add b"] });
    const outputs = new Map<string, string>();
    for (const [node, bytes] of Object.entries(OUTPUT_BYTES)) {
      const job = `sh -c 'head -c ${bytes} /dev/urandom | base64'`;
      const line = `nl run --name on-${node} --require node=${node} -- ${job}`;
      outputs.set(`on-${node}`, (await site.type("desk", line)).stdout);
    }
    // A drain waits until the node's output is in the store, and has a copy.
    await site.type("desk", "nl drain n1 && nl drain n2 && nl drain n3 && nl undrain n1");
    for (const machine of ["a", "b"]) await site.host(machine).powerOff();

    await site.type("desk", "nl down");
    await site.type("desk", "nl cluster recover --yes --dir ~/.local/share/nl/dev/n1");
    const { output } = await site.type("desk", "nl up");

    expect(output).toContain("started n1  (pid ");
    for (const [name, text] of outputs) {
      const isReadable = async () =>
        (await site.attempt("desk", `nl logs ${name}`)).stdout === text;
      await until(`the output of ${name} is readable`, isReadable);
    }
  },
  TEST_MILLIS,
);

test.skipIf(isMissing("root", "ip", "nft", "ssh", "sshd"))(
  "each command that stops or replaces the first machine's cluster names the servers that continue",
  async () => {
    const lab = new Lab();
    onTestFinished(() => lab.close());
    const site = await Site.create(lab, { desk: "none", a: "none", b: "none" });
    await grow(site, { localNodes: 1, hasThirdServer: true, steps: ["add a", "add b"] });
    const output = async (line: string) => (await site.type("desk", line)).output;
    await site.type("desk", "nl status && nl snapshot save old.snap");

    expect(await output("nl down")).toContain("its schedules continue on");
    expect(await output("nl snapshot restore old.snap --dir new")).toContain(
      site.host("b").address,
    );
    await site.type("desk", "nl cluster members");
    expect(await output("nl up --fresh --nodes 1")).toContain("its schedules continue on");
  },
  TEST_MILLIS,
);
