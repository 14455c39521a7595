import { expect } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import type { Lab } from "../lab.ts";
import { LocalCluster } from "../local-cluster.ts";
import { until } from "../until.ts";
import { output } from "./old-pipelines.ts";

type Row = {
  readonly fields: object;
  /** Part of the heading under which the upgrade names it. */
  readonly heading: string;
  /** Its runs complete under 1.6.0. A rule that applies at once makes them fail. */
  readonly fails?: true;
};

const HERE = { here: ".", run: "true" };
const NO_FILE = { run: "true", artifacts: ["none.csv"] };
const TEXT = { result: { from: "stdout", format: "text" }, carry: true };
const DAY = [{ name: "day", default: "1" }];

const ROWS: Readonly<Record<string, Row>> = {
  bare: { fields: { run: "true" }, heading: "check empty-sandbox" },
  tilde: { fields: { ...HERE, env: { TO: "~/a" } }, heading: "check unexpanded-text" },
  poll: { fields: { ...HERE, empty_on_exit: 1 }, heading: "check common-exit-code" },
  unconfined: { fields: { run: "test -e ../../.." }, heading: "driver: plain" },
  helper: { fields: { ...HERE, run: "tail -f /dev/null &" }, heading: "kill_mode: stop" },
  nofile: { fields: { parameters: DAY, jobs: { a: NO_FILE } }, heading: "outputs: optional" },
  cursor: { fields: { ...HERE, ...TEXT, run: "seq 2" }, heading: "multiline_cursor" },
  everywhere: { fields: { run: "true", array: { all_nodes: true } }, heading: "skip_unsuited" },
  hook: {
    fields: { ...HERE, cron: undefined, webhook: { verify: "bearer", secret: "hook" } },
    heading: "overlap: allow",
  },
  deploy: { fields: { ...HERE, run: "true || nl apply -f schedules" }, heading: "nl apply" },
  pipe: {
    fields: { ...HERE, run: "(echo broken >&2; false) | cat" },
    heading: "a pipe",
    fails: true,
  },
};

/** Schedules of 1.6.0 that a new check would reject, or that a new default would change. */
export class FormerWork {
  /** It appends each email to the file `mail`. */
  readonly sendmail: string;
  readonly #lab: Lab;
  readonly #earlierId: string;

  private constructor(lab: Lab, earlierId: string) {
    this.#lab = lab;
    this.#earlierId = earlierId;
    this.sendmail = lab.path("sendmail");
    writeFileSync(this.sendmail, `#!/bin/sh\ncat >>${lab.path("mail")}\n`, { mode: 0o755 });
  }

  static async create(old: LocalCluster, lab: Lab): Promise<FormerWork> {
    const identity = await generateX25519Identity();
    writeFileSync(lab.path("identity"), `${identity}\n`);
    await output(old, ["secret", "set", "hook", "identity"]);
    for (const description of ["first", "second"]) {
      const schedules = Object.fromEntries(
        Object.entries(ROWS).map(([name, { fields }]) => [
          name,
          { cron: "@yearly", description, ...fields },
        ]),
      );
      writeFileSync(lab.path("former.json"), JSON.stringify({ schedules }));
      await output(old, ["apply", "--yes", "-f", "former.json"]);
    }
    await output(old, ["schedule", "run", "helper", "--wait"]);
    const [earlierId = ""] = (await output(old, ["ps", "-a", "-q", "--name", "helper"])).split(
      "\n",
    );
    const recipient = await identityToRecipient(identity);
    await output(old, ["snapshot", "save", "former.age", "--recipient", recipient]);
    return new FormerWork(lab, earlierId);
  }

  expectNamedIn(text: string): void {
    const groups = text.split(/\n(?=\s*! \S)/).map((group) => group.replace(/\s+/g, " "));
    for (const [name, { heading }] of Object.entries(ROWS))
      expect(
        groups.find((one) => one.includes(heading)),
        text,
      ).toMatch(new RegExp(`\\b${name}\\b`));
  }

  async expectToContinue(now: LocalCluster): Promise<void> {
    await untilWritten(now);
    const names = Object.keys(ROWS);
    const repair = async (name: string) => {
      await output(now, ["schedule", "undo", name]);
      const { code } = await now.nl(["schedule", "run", name, "--wait"]);
      return [name, code !== 0];
    };

    await output(now, ["schedule", "pause", ...names]);
    await output(now, ["schedule", "resume", ...names]);
    const rerunId = (await output(now, ["rerun", this.#earlierId, "-q"])).trim();
    await output(now, ["wait", rerunId]);
    const failures = Object.fromEntries(await Promise.all(names.map(repair)));
    await output(now, ["schedule", "run", "nofile", "-p", "day=2", "--wait"]);

    expect(failures).toEqual(Object.fromEntries(names.map((one) => [one, !!ROWS[one]?.fails])));
    const mail = this.#lab.path("mail");
    await until("the failure is mailed", () => {
      return existsSync(mail) && /^Subject: .*pipe.*\bbroken\b/ms.test(readFileSync(mail, "utf8"));
    });
  }

  async expectRestored(): Promise<void> {
    const restored = await LocalCluster.allocate(this.#lab, "restored");
    const flags = ["--dir", restored.root, "--nodes", "1", "--port-base", `${restored.portBase}`];

    await output(restored, [
      "snapshot",
      "restore",
      "former.age",
      "--identity",
      "identity",
      ...flags,
    ]);
    await output(restored, ["up", "--driver", "plain"]);
    await untilWritten(restored);

    expect(await output(restored, ["schedule", "export", "--all"])).toMatch(
      /driver: "plain".*multiline_cursor: true.*overlap: "allow".*outputs: "optional"/s,
    );
  }
}

const untilWritten = (cluster: LocalCluster) =>
  until("the former defaults are written", async () =>
    (await output(cluster, ["schedule", "export", "helper"])).includes('kill_mode: "stop"'),
  );
