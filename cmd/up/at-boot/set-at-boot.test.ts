import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bootFilePath, readBootFile } from "./boot-file.ts";
import { bootState } from "./boot-state.ts";
import { startUnits, stopUnits } from "./managed-nodes.ts";
import { NodeUnits } from "./node-units.ts";
import { disableAtBoot, enableAtBoot } from "./set-at-boot.ts";

/** The only programs on the PATH are these fakes. `tests/vm` runs the real ones. */
const SYSTEMCTL = `echo "$*" >>calls
case $2 in
  is-enabled) shift 2; for unit; do /bin/cat enabled; done ;;
  enable) echo enabled >enabled ;;
  show) echo $PPID ;;
esac`;
const LOGINCTL = `case $* in
  *enable-linger*) echo yes >linger ;;
  *disable-linger*) echo no >linger ;;
  *) /bin/cat linger ;;
esac`;
const CRONTAB = `if [ "$1" = - ]; then /bin/cat >table
elif [ -e table ]; then /bin/cat table
else echo "no crontab for ada" >&2; exit 1; fi`;
const DENIED = 'echo "Access denied" >&2; exit 1';

const IDS = ["n1", "n2"];
const CLUSTER = { nodes: IDS.map((id) => ({ id, rpcPort: 0, httpPort: 0 })) };

let home = "";
let printed: string[] = [];
const print = (text: string | Uint8Array): void => void printed.push(`${text}`);
const steps = { line: print, warn: print, err: print };

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "nl-at-boot-"));
  printed = [];
});
afterEach(() => rmSync(home, { recursive: true }));

const read = (name: string): string => readFileSync(join(home, name), "latin1");
const write = (name: string, text: string): void => writeFileSync(join(home, name), text, "latin1");

function machine(tools: Readonly<Record<string, string>>, name = "dev"): NodeUnits {
  for (const [tool, script] of Object.entries(tools)) {
    writeFileSync(join(home, tool), `#!/bin/sh\ncd ${home}\n${script}\n`, { mode: 0o755 });
  }
  for (const id of IDS) mkdirSync(join(home, name, id), { recursive: true });
  const env = { HOME: home, PATH: home, DOCKER_HOST: "unix:///docker", PASSWORD: "private" };
  return new NodeUnits(join(home, name), env, "user");
}

describe("with systemd", () => {
  const TOOLS = { systemctl: SYSTEMCTL, loginctl: LOGINCTL };

  test("each node gets an enabled unit, and undoing it leaves nothing", async () => {
    const units = machine(TOOLS);

    await enableAtBoot(units, CLUSTER, steps);
    const enabled = [units.ids.toSorted(), read("linger"), bootState(units, IDS).ok];
    disableAtBoot(units, steps);

    expect(enabled).toEqual([IDS, "yes\n", true]);
    expect([units.ids, read("linger"), bootState(units, IDS).ok]).toEqual([[], "no\n", false]);
  });

  test.each([".config", "dotfiles"])("units go to %s if the manager looks there", async (name) => {
    const directory = join(home, name, "systemd/user");
    const paths = `${directory}.control ${directory} /etc/systemd/user`;
    // The manager runs only once lingering is enabled.
    const query = `[ "$3" != --property=UnitPath ] || { [ -e linger ] && echo ${paths}; exit; }`;
    const { root, env } = machine({ ...TOOLS, systemctl: `${query}\n${SYSTEMCTL}` });
    const units = new NodeUnits(root, { ...env, XDG_CONFIG_HOME: join(home, "dotfiles") }, "user");

    await enableAtBoot(units, CLUSTER, steps);

    expect([units.directory, units.ids.toSorted()]).toEqual([directory, IDS]);
  });

  test("lingering that was on before stays on", async () => {
    const units = machine(TOOLS);
    write("linger", "yes\n");

    await enableAtBoot(units, CLUSTER, steps);
    disableAtBoot(units, steps);

    expect(read("linger")).toBe("yes\n");
  });

  test("only the variables that nl up does not save are kept for the boot, in a private file", async () => {
    const units = machine(TOOLS);

    await enableAtBoot(units, CLUSTER, steps);

    expect(readBootFile(units.root)?.env).toEqual({ PATH: home });
    expect(statSync(bootFilePath(units.root)).mode & 0o077).toBe(0);
  });

  test.each([
    ["enabled", "disabled\n", "its systemd units are not enabled"],
    ["linger", "no\n", "lingering is disabled"],
  ])("a later change to %s is noticed", async (name, text, error) => {
    const units = machine(TOOLS);
    await enableAtBoot(units, CLUSTER, steps);

    write(name, text);

    expect(bootState(units, IDS)).toEqual({ ok: false, error });
  });

  test("a node is started and stopped through its unit, and only once it has one", async () => {
    const units = machine(TOOLS);
    const before = startUnits(units, ["n2"], steps);
    await enableAtBoot(units, CLUSTER, steps);

    const pids = startUnits(units, ["n2"], steps);
    stopUnits(units, ["n2"]);

    expect([[...before], [...pids]]).toEqual([[], [["n2", process.pid]]]);
    expect(read("calls")).toMatch(
      /restart nl-dev-\w+-n2.service\n.*\n--user stop nl-dev-\w+-n2.service\n$/,
    );
  });
});

describe("with cron", () => {
  const TOOLS = {
    systemctl: SYSTEMCTL,
    // Listing the users fails too, as it can while one logs out.
    loginctl: `[ "$1" = list-seats ] || { ${DENIED}; }`,
    crontab: CRONTAB,
  };

  test("one line is added and removed, and the user's own bytes are kept", async () => {
    const units = machine(TOOLS);
    const own = "# caf\xe9\n\n@daily backup\n";
    write("table", own);

    await enableAtBoot(units, CLUSTER, steps);
    await enableAtBoot(units, CLUSTER, steps);
    const added = read("table").slice(own.length);
    disableAtBoot(units, steps);

    expect(added).toMatch(/^@reboot \/.* up --data \/.*\n$/);
    expect(read("table")).toBe(own);
    expect(printed.join("")).toContain("sudo loginctl enable-linger");
  });

  test("each cluster has its own line, with its path quoted for cron and the shell", async () => {
    const [first, second] = [machine(TOOLS), machine(TOOLS, "dev 50%d")];
    await enableAtBoot(first, CLUSTER, steps);
    await enableAtBoot(second, CLUSTER, steps);

    disableAtBoot(first, steps);

    expect(read("table")).toContain(` --data '${home}/dev 50'\\%d >`);
    expect([bootState(first, IDS).ok, bootState(second, IDS).ok]).toEqual([false, true]);
  });

  test("a deleted crontab is noticed", async () => {
    const units = machine(TOOLS);
    await enableAtBoot(units, CLUSTER, steps);

    rmSync(join(home, "table"));

    expect(bootState(units, IDS)).toEqual({ ok: false, error: "its crontab line was removed" });
  });

  test("a crontab that cannot be read is not replaced", async () => {
    const units = machine({ ...TOOLS, crontab: `[ "$1" = -l ] && { ${DENIED}; }\n${CRONTAB}` });

    await expect(enableAtBoot(units, CLUSTER, steps)).rejects.toThrow(
      "or with cron (Access denied)",
    );

    expect([existsSync(join(home, "table")), readBootFile(units.root)]).toEqual([false, null]);
  });

  test("the line is removed once systemd takes over", async () => {
    await enableAtBoot(machine(TOOLS), CLUSTER, steps);

    await enableAtBoot(machine({ loginctl: LOGINCTL }), CLUSTER, steps);

    expect(read("table")).toBe("");
  });
});
