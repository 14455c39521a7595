import { expect, onTestFinished, test } from "bun:test";
import { chmodSync, copyFileSync, existsSync, readFileSync, rmSync } from "node:fs";
import { Lab } from "../cluster/harness/lab.ts";
import { HUB_ADDRESS } from "../cluster/harness/network.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { LAPTOP, Site } from "./machines/site.ts";

const TEST_MILLIS = 1_200_000;
const ALERT_MILLIS = 120_000;
const [CHAT, OLD_MAIL, NEW_MAIL] = [8443, 2525, 2526] as const;
const HOOK = `https://${HUB_ADDRESS}:${CHAT}/chat`;
const MAILBOX = "mailto:ops@example.com";
const DATA = "~/.local/share/nl/dev";
const BACKUP = "nl.age --passphrase-file passphrase";

type Message = { readonly port: number; readonly from: string; readonly body: string };

const smtp = (port: number): string => `smtp://${HUB_ADDRESS}:${port}`;

class Alerts {
  readonly #site: Site;
  readonly #file: string;
  #jobs = 0;

  constructor(site: Site, file: string) {
    this.#site = site;
    this.#file = file;
  }

  get messages(): readonly Message[] {
    return readFileSync(this.#file, "utf8")
      .split("\n")
      .filter(Boolean)
      .map((line) => JSON.parse(line));
  }

  /** Makes the server of each machine lead, and has it report a failed job to both receivers. */
  async expectFromEach(machines: readonly string[], mailPort: number): Promise<void> {
    const site = this.#site;
    const listed = await site.attempt(LAPTOP, "nl cluster members -o json");
    const members: { nodeId: string; rpcAddress: string }[] = JSON.parse(listed.stdout);
    for (const machine of machines) {
      const { address } = site.host(machine);
      const id = members.find(({ rpcAddress }) => rpcAddress.startsWith(`${address}:`))?.nodeId;
      const lead = `nl transfer-leader --to ${id}; nl status | grep "^leader *${id},"`;
      await until(`${id} leads`, async () => (await site.attempt(LAPTOP, lead)).code === 0);
      const name = `failure-${++this.#jobs}-`;
      await site.attempt(
        LAPTOP,
        `nl run --name ${name}job --notify ${HOOK} --notify ${MAILBOX} -- false`,
      );
      const arrived = () => this.messages.filter(({ body }) => body.includes(name));
      await until(`${id} sends both alerts`, () => arrived().length === 2, ALERT_MILLIS);

      const routes = arrived().map(({ from, port }) => `${from} to ${port}`);
      expect(routes.sort()).toEqual([`${address} to ${mailPort}`, `${address} to ${CHAT}`]);
      site.note(`# ${id} on ${machine} leads: alerts from ${routes.join(", ")}`);
    }
  }
}

/** Runs a command that changes a setting, and then the command that it prints. */
async function change(site: Site, line: string, outdated: RegExp): Promise<void> {
  const { output } = await site.type("desk", line);
  const [, servers = "", command = ""] = /^! (.*) still ha.*run:\n {2}(.*)$/m.exec(output) ?? [];
  expect(servers, output).toMatch(outdated);

  await site.type("desk", command);

  const isEqual = async () => !(await site.attempt("desk", "nl status")).output.includes("differ");
  await until("the settings are equal", isEqual);
}

test.skipIf(isMissing("root", "ip", "nft", "ssh", "sshd"))(
  "alerts arrive under a private CA from every server: after growth, changes, a loss and a restore",
  async () => {
    const lab = new Lab();
    onTestFinished(() => lab.close());
    const site = await Site.create(lab, { desk: "none", a: "none", b: "none" });
    const [desk, a] = [site.host("desk"), site.host("a")];
    const ca = desk.path("ann/ca.pem");
    const script = `${import.meta.dir}/machines/private-receivers.ts`;
    site.serve(
      [script, ca, HUB_ADDRESS, ...[CHAT, OLD_MAIL, NEW_MAIL].map(String)],
      lab.path("alerts"),
    );
    await until("the receivers listen", () => existsSync(ca));
    const alerts = new Alerts(site, lab.path("alerts"));
    const all = ["desk", "a", "b"];

    const mail = `NL_NOTIFY_SMTP=${smtp(OLD_MAIL)} NL_NOTIFY_FROM=nl@example.com NL_NOTIFY_DOMAIN=example.com`;
    const settings = `NODE_EXTRA_CA_CERTS=ca.pem NL_NOTIFY_HOST=${HUB_ADDRESS} ${mail}`;
    await site.type(
      "desk",
      `${settings} nl up --nodes 1 --driver process --listen ${desk.address}`,
    );
    const link = await site.type("desk", "nl user invite bea --role admin -q");
    await site.type(LAPTOP, `nl login '${link.stdout.trim()}'`);
    expect((await site.type("desk", `nl notify test ${HOOK}`)).output).not.toContain("!");
    await site.type("desk", "nl cluster add --server --driver process a");
    // This flag requires two settings that the new server has yet to copy.
    await site.type(
      "desk",
      `nl cluster add --server --driver process --notify-smtp ${smtp(OLD_MAIL)} b`,
    );
    await site.type(LAPTOP, `nl status && nl notify nodes ${HOOK}`);
    const tested = await site.type("desk", `nl notify test ${MAILBOX} -o json`);
    expect(JSON.parse(tested.stdout)).toHaveLength(3);
    await alerts.expectFromEach(all, OLD_MAIL);

    // Nothing listens on this port.
    await site.type("desk", `nl cluster add --notify-smtp ${smtp(1)} a`);
    const failed = await site.type("desk", `nl notify test ${MAILBOX}`, 1);
    expect(failed.output).toMatch(/failed from n2 on a: cannot connect/);
    await change(site, `NL_NOTIFY_SMTP=${smtp(NEW_MAIL)} nl up`, /^n2 on a, n3 on b$/);
    await change(site, "nl cluster add --keep-jobs 30d a", /^n1 on desk, n3 on b$/);
    await alerts.expectFromEach(all, NEW_MAIL);

    await site.type("desk", `echo only for this test >passphrase; nl snapshot save ${BACKUP}`);
    await site.attempt(LAPTOP, "nl transfer-leader --to n1");
    const before = alerts.messages.length;
    await desk.powerOff();
    rmSync(ca);
    const isReported = () => alerts.messages.slice(before).some(({ body }) => body.includes("n1"));
    await until("the loss of n1 is reported", isReported, ALERT_MILLIS);
    site.note(`# desk is off: alert from ${alerts.messages.at(-1)?.from}`);
    const partial = await site.type(LAPTOP, `nl notify test ${HOOK}`);
    expect(partial.output).toContain("n1 was not tested, because it is down");
    await alerts.expectFromEach(["a", "b"], NEW_MAIL);

    for (const file of ["nl.age", "passphrase"]) {
      copyFileSync(desk.path("ann", file), a.path("ann", file));
      chmodSync(a.path("ann", file), 0o644);
    }
    for (const machine of ["a", "b"]) await site.type(machine, "nl node stop --now");
    await desk.boot();
    for (const machine of all) await site.type(machine, "rm -r ~/.local/share/nl");
    const restored = await site.type("a", `nl snapshot restore ${BACKUP} --nodes 1 --dir ${DATA}`);
    const [, start] = /^start the new one: (.*)$/m.exec(restored.output) ?? [];
    await site.type("a", `${start} --listen ${a.address}`);
    await site.type("a", "nl cluster add --server --driver process desk b");
    await site.type(LAPTOP, "nl status");
    await alerts.expectFromEach(all, NEW_MAIL);
  },
  TEST_MILLIS,
);
