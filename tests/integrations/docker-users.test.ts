import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { appendFileSync, mkdirSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { $ } from "bun";
import { Lab } from "../cluster/harness/lab.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { DockerMachine } from "./docker-machine.ts";

/** Every way to reach Docker, with every kind of user that an image can have. */

const SETTINGS = ["root", "group", "rootless", "remapped"] as const;
const IMAGE_USERS = { none: "", numeric: "4321", named: "app" } as const;
const NOBODY = 65_534;
const ATTEMPTS = ".local/share/nl/dev/n1/*/tasks";

/** `outside` is a file of the node. It must keep its owner, and stay unknown to the job. */
const flow = (image: string, outside: string): string => `
name: files
defaults: {image: "${image}"}
jobs:
  make:
    upload: project
    secrets: [key]
    volumes: ["cache:/cache"]
    artifacts: [out]
    result: result.json
    run: |
      set -e; umask 077
      echo changed >>private; echo added >sub/new; rm sub/old
      mkdir -p out/locked/deep junk/deep; echo junk >junk/deep/file
      cat private sub/new /run/secrets/key >out/locked/deep/file
      echo kept >/cache/$(id -u); cat /cache/$(id -u) >out/volume
      ln -s ${outside} out/link; ln -s ${outside} junk/link; ln -s $(dirname ${outside}) up
      test ! -e ${outside}
      echo '{"uid": '$(id -u)'}' >result.json
      touch waiting; until test -e go; do sleep 0.1; done; mv go out/exec
      chmod 0 out/locked junk/deep junk
  use:
    after: make
    artifacts: [report]
    run: |
      set -e; umask 077; cd make/out; chmod 700 locked
      echo input >>locked/deep/file
      { cat locked/deep/file volume exec; echo "$NL_RESULT_MAKE"; } >/work/report
`;

describe.skipIf(isMissing("root", "ip", "docker", "rootlesskit"))("Docker", () => {
  let lab: Lab;
  const table: Record<string, string | number>[] = [];
  const imageOf = (kind: string): string => `${basename(lab.directory).toLowerCase()}:${kind}`;

  beforeAll(async () => {
    lab = new Lab();
    await installBinary(lab.path("bin/nl"));
    const root = lab.path("image");
    mkdirSync(root);
    const container = (await $`docker create alpine:latest true`.text()).trim();
    await $`docker export ${container} | tar -xC ${root}; docker rm ${container}`.quiet();
    appendFileSync(join(root, "etc/passwd"), "app:x:4322:4323::/:/bin/sh\n");
    await $`tar -cC ${root} -f ${lab.path("image.tar")} .`;
  });

  afterAll(async () => {
    console.table(table);
    await lab.close();
    await $`docker rmi ${Object.keys(IMAGE_USERS).map(imageOf)}`.quiet().nothrow();
  });

  describe.each([...SETTINGS])("for %s", (setting) => {
    let machine: DockerMachine;
    let outside: string;

    /** The jobs of root never run as root. */
    const owner = (): number => machine.uid || NOBODY;

    /** The directory of the running job that has made the file `waiting`. */
    async function waitingJob(): Promise<string> {
      const find = (): Promise<string> =>
        $`sh -c ${`ls ${machine.home}/${ATTEMPTS}/*/*/waiting`}`.nothrow().text();
      await until("the job waits", async () => (await find()) !== "");
      return (await find()).trim().replace(/\/waiting$/, "");
    }

    beforeAll(async () => {
      machine = await DockerMachine.start(lab, setting);
      outside = join(machine.home, "outside");
      const imports = Object.entries(IMAGE_USERS).map(([kind, user]) => {
        const change = user === "" ? "" : `-c 'USER ${user}'`;
        return `docker import ${change} ${lab.path("image.tar")} ${imageOf(kind)}`;
      });
      await machine.output(`${imports.join("\n")}
        mkdir -p cache project/sub; mkdir -m 700 mine; chown ${owner()} mine; echo old >project/sub/old
        (umask 077; echo private >project/private; echo outside >outside)
        NL_IMAGE=${imageOf("none")} NL_VOLUME=cache=$HOME/cache:per-user nl up --nodes 1
        echo secret | nl secret set key`);
    });

    test.each(Object.keys(IMAGE_USERS))("an image whose user is %s has its files", async (kind) => {
      const own = { root: NOBODY, group: machine.uid, rootless: 0, remapped: machine.uid }[setting];
      const uid = { numeric: 4321, named: 4322 }[kind] ?? own;
      writeFileSync(join(machine.home, "flow.yaml"), flow(imageOf(kind), outside));
      const id = (name: string): string => `$(nl ps --all -q --name ${name} | head -n 1)`;

      await machine.output("nl flow run flow.yaml");
      const work = await waitingJob();
      // A task starts before the cluster records that, and `nl exec` requires the record.
      const running = (): Promise<string> => machine.output("nl ps -q --state running");
      await until("the job is running", async () => (await running()) !== "");
      const other = await $`setpriv --reuid=4322 --regid=4323 --clear-groups ls ${work}`
        .quiet()
        .nothrow();
      const report = await machine.output(`
        nl exec ${id("make")} -- sh -c 'umask 077; echo exec >g; mv g go' || true
        nl flow wait files >&2 || { nl logs ${id("make")}; nl logs ${id("use")}; nl ps -a; exit 1; }
        nl cp ${id("use")}:report -`);
      const volume = await machine.output(`
        nl run --image ${imageOf(kind)} -v $HOME/mine:/v -- sh -c 'umask 077; echo 1 >/v/${kind}'
        stat -c %u mine/${kind}`);

      expect(report).toBe(`private\nchanged\nadded\nsecret\ninput\nkept\nexec\n{"uid": ${uid}}\n`);
      expect(other.stderr.toString()).toContain("Permission denied");
      expect(Number(volume)).toBe(owner());
      expect(statSync(outside)).toMatchObject({ uid: machine.uid, mode: 0o100600 });
      await until("the job's directories are deleted", async () => {
        const left = await machine.run(`ls -d ${ATTEMPTS}/*/upload ${ATTEMPTS}/*/artifacts-*`);
        return left.stdout === "";
      });
      table.push({ nl: setting, "image's user": kind, "job's uid": uid, result: "passed" });
    });

    test.each([
      ["755", "true", 1],
      ["700", "true", 1],
      ["700", "cp -p sub/old /tmp; cp -p /tmp/old sub", 0],
    ])("with an uploaded match below mode %s, `%s` exits with %d", async (mode, script, code) => {
      const flags = `--image ${imageOf("named")} --upload stale.tar --artifact sub/old`;
      await machine.output(`
        mkdir -p stale/sub; echo old >stale/sub/old; chmod ${mode} stale/sub
        tar -cf stale.tar -C stale sub`);

      const ran = await machine.run(`nl run ${flags} -- sh -ec '${script}'`);

      expect([ran.code, ran.stderr.includes("wrote no file")]).toEqual([code, code === 1]);
    });

    test("a job can write only to its own directories, and mounts nothing else of the node", async () => {
      const mounts = `grep -Ev ' (/(proc|sys|dev)(/[^ ]*)?|/) ' /proc/mounts | cut -d' ' -f2,4`;

      const listed = await machine.output(`nl run --upload project -- sh -c "${mounts}"`);
      const exposing = await machine.run("nl run -v $HOME/.local:/v -- true");

      const writable = listed.split("\n").filter((line) => line.includes(" rw"));
      expect(writable.map((line) => line.split(" ")[0]).sort()).toEqual(["/tmp", "/work"]);
      expect(listed.replace(/^\/(tmp|work|etc\/\S+|\S*\/docker-init) .*\n/gm, "")).toBe("");
      expect(exposing.stderr).toContain("would expose");
    });

    if (setting === "group" || setting === "remapped") {
      test("the next task host takes back the files of a job that it adopts", async () => {
        const script =
          "umask 077; echo 1 >a.bin; touch waiting; until test -e go; do sleep 0.1; done";
        const flags = `--name adopted --image ${imageOf("named")} --upload project --artifact a.bin`;
        await machine.output(`nl submit ${flags} -- sh -c '${script}'`);
        const work = await waitingJob();

        await machine.output(
          `kill -KILL $(grep -oE '[0-9]+' ${ATTEMPTS}/../task-host.pid | head -n 1)`,
        );
        writeFileSync(join(work, "go"), "");

        expect(await machine.output("nl wait adopted >&2; nl cp adopted:a.bin -")).toBe("1\n");
      });
    }

    if (setting === "rootless") {
      test("an artifact that nl cannot read fails the job, and the others are kept", async () => {
        const script = "echo 1 >a.bin; touch waiting; until test -e b.bin; do sleep 0.1; done";
        const running = machine.run(`nl run --name locked --artifact '*.bin' -- sh -c '${script}'`);

        // A rootless daemon has no power over a file of the real root.
        writeFileSync(join(await waitingJob(), "b.bin"), "", { mode: 0o600 });

        expect(await running).toMatchObject({
          code: 1,
          stderr: expect.stringContaining("nl cannot read b.bin"),
        });
        expect(await machine.output("nl cp --attempt 1 locked:a.bin -")).toBe("1\n");
      });
    }

    test("nl doctor knows that Docker is used, and the account can delete all data", async () => {
      const { stdout } = await machine.run(`NL_IMAGE=${imageOf("none")} nl doctor`);
      const cluster = JSON.parse(await machine.output("cat .local/share/nl/dev/cluster.json"));

      const left = await machine.output(`nl down --now >&2; rm -r .local/share/nl
        docker ps -aq --filter label=nl.cluster=${cluster.clusterId}`);

      expect(stdout).toMatch(/jobs +run in docker/);
      expect(stdout).not.toMatch(/Docker is not used|start docker|docker pull/);
      expect(left).toBe("");
    });
  });
});
