import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

/** A cluster is backed up, rotates its CA, is destroyed, and is restored from each kind of file. */

const lab = new Lab();
afterAll(() => lab.close());

const PASSPHRASE = ["--passphrase-file", "-"];
const stdin = "correct horse\n";

const FLOW = `name: f
jobs:
  build: {run: "echo built >a.txt", artifacts: [a.txt]}
  sign: {run: "echo signed >b.txt", artifacts: [b.txt], once: true}
  gate: {run: "true", require: [restored=yes]}
  publish: {run: "cat build/a.txt", after: [build, gate]}
  bundle: {run: "cat in.txt", upload: src, after: [build, gate]}
  announce: {run: "cat sign/b.txt", after: [sign, gate]}
`;

let cluster: LocalCluster;

async function nl(line: string, ...words: readonly string[]) {
  const outcome = await cluster.nl([...line.split(" "), ...words], { stdin });
  expect({ line, ...outcome }).toMatchObject({ line, code: 0 });
  return outcome;
}

const whoami = (user: string) =>
  cluster.nl(["whoami", "--cert", `${user}/client.pem`, "--key", `${user}/client-key.pem`]);

async function destroy(): Promise<void> {
  await nl("down --now");
  rmSync(cluster.root, { recursive: true });
}

const target = () => ["--dir", cluster.root, "--nodes", "1", "--port-base", `${cluster.portBase}`];

describe.skipIf(isMissing("sandbox"))("after the loss of every node", () => {
  beforeAll(async () => {
    cluster = await LocalCluster.allocate(lab, "dev");
    const up = ["up", "--nodes", "1", "--driver", "process", "--port-base", `${cluster.portBase}`];
    expect((await cluster.nl(up, { env: { NL_LABEL: "gpu=yes" } })).code).toBe(0);
    mkdirSync(lab.path("src"));
    writeFileSync(lab.path("src", "in.txt"), "uploaded\n");
    // With this file, the upload is divided.
    writeFileSync(lab.path("src", "data"), Buffer.alloc(9_000_000));
    writeFileSync(
      lab.path("s.yaml"),
      "schedules:\n  tick: {every: 24h, run: cat in.txt, upload: src}\n",
    );
    writeFileSync(lab.path("f.yaml"), FLOW);
    for (const user of ["ann", "bob"])
      await nl(`certs issue --user ${user} --role viewer --out ${user}`);
    await nl("user disable bob");
    await nl("secret set key");
    await nl("apply -f s.yaml");
    mkdirSync(lab.path("old"));
    writeFileSync(lab.path("old", "in.txt"), "earlier\n");
    await nl("schedule add removed --every 24h --upload old -- cat in.txt");
    await nl("schedule rm removed");
    await nl("flow run f.yaml");
    await nl("wait build sign");
    await nl("snapshot save plain.snap --no-secrets");
    expect((await nl("snapshot save complete.age", ...PASSPHRASE)).stderr).toContain(" 3 uploads,");
    await nl("certs rotate --authority");
    await nl("certs rotate --authority --finish");
    copyFileSync(join(cluster.root, "n1", "certs", "ca-key.pem"), lab.path("rotated-key.pem"));
    await destroy();
  });

  test("a backup without its key, or with a damaged end, creates nothing", async () => {
    writeFileSync(lab.path("cut.age"), readFileSync(lab.path("complete.age")).subarray(0, -1));
    const restore = (...words: string[]) =>
      cluster.nl(["snapshot", "restore", ...words, ...target()], { stdin });

    expect((await restore("complete.age")).stderr).toContain("is an encrypted backup");
    expect((await restore("plain.snap", ...PASSPHRASE)).stderr).toContain("is not an encrypted");
    expect((await restore("cut.age", ...PASSPHRASE)).stderr).toContain("damaged or incomplete");
    expect(existsSync(cluster.root)).toBe(false);
  });

  test("a complete backup restores users, secrets, uploads and settings, and waits to be resumed", async () => {
    const { stderr } = await nl("snapshot restore complete.age", ...PASSPHRASE, ...target());
    const [, config = ""] = /NL_CONFIG=(\S+) /.exec(stderr) ?? [];
    const [resume = ""] = /snapshot resume .*/.exec(stderr) ?? [];
    expect(
      (await cluster.nl(["up"], { env: { NL_CONFIG: config, NL_LABEL: "restored=yes" } })).code,
    ).toBe(0);

    expect(stderr).toMatch(/completed jobs will run again.*\n +\w+ build\n/);
    expect(readFileSync(config, "utf8")).toContain('label: ["gpu=yes"]');
    expect((await nl("ps")).stdout.match(/\(held\)/g)).toHaveLength(5);
    expect((await nl("schedule ls")).stdout).toContain("paused");
    expect((await whoami("ann")).code).toBe(0);
    expect((await whoami("bob")).stderr).toContain("disabled");
    const secret = await nl("run --secret key:KEY -- printenv KEY");
    expect(secret.stdout).toContain(stdin);

    await nl(resume);

    expect((await nl("schedule ls")).stdout).not.toContain("paused");
    await nl("wait publish bundle");
    expect((await nl("logs publish")).stdout).toBe("built\n");
    await nl("schedule run tick");
    await nl("wait tick");
    expect((await nl("logs tick")).stdout).toBe("uploaded\n");
    await nl("schedule undo removed");
    expect((await nl("schedule run removed --follow")).stdout).toContain("earlier\n");
    await destroy();
  });

  test("a plain snapshot opens with the rotated CA key, and its half-done flow ends", async () => {
    await nl("snapshot restore plain.snap --ca-key rotated-key.pem", ...target());
    const up = await cluster.nl(["up", "--driver", "process"], {
      env: { NL_LABEL: "restored=yes" },
    });
    expect(up.code).toBe(0);

    expect((await nl("run --secret key:KEY -- printenv KEY")).stdout).toContain(stdin);
    await nl("wait publish");
    const failed = await cluster.nl(["wait", "announce", "bundle", "--timeout", "30s"]);
    expect(failed.stderr).toContain("cannot read the files of sign");
    expect(failed.stderr).toContain("its upload was not restored");
    expect((await cluster.nl(["schedule", "undo", "removed"])).stderr).toContain("was lost");
  });
});
