import { chownSync, mkdirSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { startMailServer } from "../../../engine/notifications/testing/mail-server.ts";
import { writeBootTools } from "./boot-tools.ts";
import type { Lab } from "./lab.ts";
import { LocalCluster } from "./local-cluster.ts";
import { quoted, runSteps, type Step } from "./manual-page.ts";
import { installBinary } from "./program.ts";

type MailServer = Awaited<ReturnType<typeof startMailServer>>;
type Replacement = readonly [string | RegExp, string];

/** What the guide's prose has the reader type. */
type Input = {
  readonly crontabLine: string;
  /** A command that makes the change in `nl schedule edit`. */
  readonly editor: string;
};

type Setting = Input & { readonly lab: Lab; readonly portBase: number };

export const GUIDE_NEEDS = ["sandbox", "curl", "git", "sqlite"] as const;
export const PAGE_MILLIS = 240_000;

const NOBODY = 65_534;
const isRoot = process.getuid?.() === 0;
const sh = isRoot
  ? ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups", "sh"]
  : ["sh"];

/**
 * Follows the pages of a guide in one directory, and without root. The colleague, CI and the
 * second machine have homes of their own, and connect over loopback.
 */
export class GuideReader {
  readonly mail: MailServer;
  /** What the chat has received. */
  readonly messages: string[] = [];
  readonly #setting: Setting;
  readonly #chat = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: async (request) => new Response(`${this.messages.push(await request.text())}`),
  });

  private constructor(setting: Setting, mail: MailServer) {
    this.#setting = setting;
    this.mail = mail;
  }

  static async create(lab: Lab, input: Input): Promise<GuideReader> {
    const { portBase } = await LocalCluster.allocate(lab, "unused");
    return new GuideReader({ ...input, lab, portBase }, await startMailServer());
  }

  async install(): Promise<void> {
    const { lab } = this.#setting;
    await installBinary(lab.path("bin", "nl"));
    writeBootTools(lab.path("bin"), lab.path("ann", "crontab"));
    const ssh = `for command; do :; done; cd ${lab.path("box")}; HOME=$PWD exec sh -c "$command"`;
    writeFileSync(lab.path("bin", "ssh"), `#!/bin/sh\n${ssh}\n`, { mode: 0o755 });
    for (const user of ["ann", "bea", "ci", "box"]) {
      mkdirSync(lab.path(user));
      if (isRoot) chownSync(lab.path(user), NOBODY, NOBODY);
    }
    const command =
      "git config --global user.name ann && git config --global user.email ann@example.com";
    await this.#run([{ command, expected: [] }], "ann");
  }

  async follow(page: string, steps: readonly Step[]): Promise<void> {
    const adapted = steps.map((step) => this.#adapted(step));
    await this.#run(adapted, page === "getting-started" ? "ann" : "ann/shop");
  }

  inShop(commands: readonly string[]): Promise<string> {
    const steps = commands.map((command) => ({ command, expected: [] }));
    return this.#run(steps, "ann/shop");
  }

  async close(): Promise<void> {
    await Promise.all([this.mail.stop(), this.#chat.stop(true)]);
  }

  #run(steps: readonly Step[], directory: string): Promise<string> {
    const { lab, editor } = this.#setting;
    const PATH = `${lab.path("bin")}:/usr/bin:/bin`;
    const env = { ...lab.env, HOME: lab.path("ann"), PATH, VISUAL: editor };
    return runSteps(steps, { cwd: lab.path(directory), env, sh });
  }

  #adapted({ user = "", command, expected }: Step): Step {
    const own = replacements(this.#setting, { chat: this.#chat.url, mail: this.mail.url }).reduce(
      (text, [from, to]) => text.replaceAll(from, to),
      command,
    );
    if (user === "") return { command: own, expected };
    // Exported variables last from one of the user's commands to the next, as in a terminal.
    const script = `touch .env; . ./.env; ${own}; export -p >.env`;
    const home = this.#setting.lab.path(user);
    return { command: `(cd ${home}; HOME=$PWD sh -ec ${quoted(script)})`, expected };
  }
}

/** What a guide leaves to the reader, and what the test has in its place. */
function replacements(
  { lab, portBase, crontabLine }: Setting,
  { chat, mail }: { readonly chat: URL; readonly mail: string },
): readonly Replacement[] {
  // The empty `MAILTO` keeps the line away from the machine's sendmail.
  const writeCrontab = `printf '#!/bin/sh\\necho saved\\n' >~/backup.sh; chmod +x ~/backup.sh
    printf '%s\\n' 'MAILTO=""' ${quoted(crontabLine)} | crontab -`;
  return [
    [/^nl up$/g, `nl up --port-base ${portBase}`],
    ["nl crontab adopt", `${writeCrontab}; nl crontab adopt --yes`],
    ["--nodes 1 --dir", `--nodes 1 --port-base ${portBase} --dir`],
    ["10.0.0.1:7171", `127.0.0.1:${portBase}`],
    ["10.0.0.1", "127.0.0.1"],
    ["127.0.0.1:7191", `127.0.0.1:${portBase + 20}`],
    ["cluster add me@box", `cluster add me@box --listen 127.0.0.1:${portBase + 4}`],
    ["machine: box", `machine: "${hostname()}"\nrequire: {node: box}`],
    ["https://hooks.example.com", chat.origin],
    ["https://monitor.example.com", chat.origin],
    ["hooks.example.com", chat.host],
    ["smtp://mail.example.com", mail],
    ["git@example.com:shop.git", lab.path("ann", "shop.git")],
    ["git init", `git init -q --bare ${lab.path("ann", "shop.git")} && git init`],
    ["nl user invite bea --team data", `nl user invite bea --team data >${lab.path("link")}`],
    ["nl worker up", "nl worker up --yes"],
    ["'LINK'", `"$(cat ${lab.path("link")})"`],
    ["--out ../ci", `--out ${lab.path("ci")}`],
    [">../ci-token", `>${lab.path("ci-token")}`],
    [/export (?=NL_ADDR=127\S+$)/g, `export NL_TOKEN="$(cat ${lab.path("ci-token")})" `],
  ];
}
