import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { copyFileSync } from "node:fs";
import { Lab } from "../cluster/harness/lab.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { Site } from "./machines/site.ts";

/** The agent of the clone has never started, so its directory is not marked as a copy. */

/** A sandbox cannot mount /proc after this, so the nodes use the plain driver. */
const NEW_BOOT = `cat /proc/sys/kernel/random/uuid >/run/boot-id
  mount --bind /run/boot-id /proc/sys/kernel/random/boot_id`;

const DATA = "~/.local/share/nl/dev";
const BACKUP = "nl.age --passphrase-file passphrase";

const isUnable = isMissing("root", "ip", "nft", "ssh", "sshd");

describe.skipIf(isUnable)("a cloned host", () => {
  let lab: Lab;
  let site: Site;

  const nodes = async (): Promise<readonly { id: string; liveness: string }[]> =>
    JSON.parse((await site.type("desk", "nl node ls -o json")).stdout);

  beforeAll(async () => {
    lab = new Lab();
    site = await Site.create(lab, { desk: "none", w: "systemd", clone: "systemd" });
    const [desk, original, clone] = [site.host("desk"), site.host("w"), site.host("clone")];
    await site.type("desk", `nl up --nodes 1 --driver plain --listen ${desk.address}`);
    await site.type("desk", "nl cluster add --driver plain --name w w");
    // The running agent can delete a file during the copy.
    await Bun.$`cp -a ${original.path("ann/.local")} ${clone.path("ann")}`.nothrow();
    copyFileSync(original.path("machine-id"), clone.path("machine-id"));
    clone.run(NEW_BOOT);
  });
  afterAll(() => lab.close());

  test.each(["remove", "add"])(
    "is rejected by nl cluster %s, and its original stays",
    async (verb) => {
      const { code, output } = await site.attempt("desk", `nl cluster ${verb} clone`);

      expect(output).toContain("is a copy of node w");
      expect(code).not.toBe(0);
      await site.type("desk", "nl run --driver plain --require node=w -- true");
    },
  );

  test("differs from a node that has just been stopped", async () => {
    await site.type("w", "nl node stop");

    await site.type("desk", "nl cluster add w");
  });

  test("differs from a node that has not started after a reboot", async () => {
    await site.type("w", "nl node stop");
    site.host("w").run(NEW_BOOT);
    await until("the cluster misses the node", async () =>
      (await nodes()).some(({ liveness }) => liveness !== "alive"),
    );

    await site.type("desk", "nl cluster add w");
  });

  test("joins as another node once its directory is moved away", async () => {
    await site.type("clone", "mv .local/share/nl/node copied");

    await site.type("desk", "nl cluster add --driver plain clone");

    expect((await nodes()).map(({ liveness }) => liveness)).toEqual(["alive", "alive", "alive"]);
  });
});

// The hosts have the old servers n2 and n3. The restored cluster has its own nodes of these names.
describe.skipIf(isUnable)("a host from before a restore", () => {
  let lab: Lab;
  let site: Site;

  const nodes = async (): Promise<readonly string[]> =>
    (await site.type("desk", "nl node ls -q")).stdout.trim().split("\n").sort();

  beforeAll(async () => {
    lab = new Lab();
    site = await Site.create(lab, { desk: "none", a: "none", b: "none" });
    await site.type("desk", `nl up --nodes 1 --listen ${site.host("desk").address}`);
    for (const host of ["a", "b"])
      await site.type("desk", `nl cluster add --server --label disk=ssd ${host}`);
    await site.type("desk", `echo only for this test >passphrase; nl snapshot save ${BACKUP}`);
    for (const host of ["a", "b"]) await site.type(host, "nl node stop");
    await site.type("desk", `nl down && rm -r ${DATA}`);
    await site.type("desk", `nl snapshot restore ${BACKUP} --dir ${DATA} && nl up`);
  });
  afterAll(() => lab.close());

  test("nl cluster upgrade does not start the old server of a host", async () => {
    const { code, output } = await site.attempt("desk", "nl cluster upgrade a");

    expect(output).toContain("contains a former node");
    expect(code).not.toBe(0);
  });

  test("nl cluster remove leaves the new node of that name", async () => {
    await site.type("desk", "nl cluster remove b --yes");

    expect(await nodes()).toEqual(["n1", "n2", "n3"]);
  });

  test("nl cluster add replaces the old server, and names the flags that it keeps", async () => {
    const { output } = await site.type("desk", "nl cluster add --server a");

    expect(await nodes()).toEqual(["n1", "n2", "n3", "n4"]);
    expect(output).toMatch(/keeps the flags of the former node: .*--label disk=ssd/);
  });

  test("repeating nl cluster add keeps the new server", async () => {
    await site.type("desk", "nl cluster add --server a");

    expect(await nodes()).toEqual(["n1", "n2", "n3", "n4"]);
  });
});
