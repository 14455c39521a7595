import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "../../engine/api/testing/live-cluster.ts";
import { DockerDriver } from "../../engine/task-host/drivers/docker/docker-driver.ts";
import { isMissing } from "../support/requirements.ts";
import { DriverLab } from "./driver-lab.ts";

const USER = "team";
const PASSWORD = "only:here";
const hostKey = `registry-${process.pid}`;

/** Debian's registry on loopback, which requires a login to read and write. */
class Registry {
  readonly directory = mkdtempSync(join(tmpdir(), "nl-registry-"));
  readonly address: string;
  readonly #process: Bun.Subprocess;

  constructor(port: number) {
    this.address = `127.0.0.1:${port}`;
    const users = join(this.directory, "htpasswd");
    writeFileSync(
      users,
      `${USER}:${Bun.password.hashSync(PASSWORD, { algorithm: "bcrypt", cost: 4 })}\n`,
    );
    const config = {
      version: 0.1,
      log: { level: "error" },
      storage: { filesystem: { rootdirectory: join(this.directory, "data") } },
      http: { addr: this.address },
      auth: { htpasswd: { realm: "nl", path: users } },
    };
    const file = join(this.directory, "config.yml");
    writeFileSync(file, JSON.stringify(config));
    const silent = { stdout: "ignore", stderr: "ignore" } as const;
    this.#process = Bun.spawn(["docker-registry", "serve", file], silent);
  }

  async ready(): Promise<void> {
    for (;;) {
      const answer = await fetch(`http://${this.address}/v2/`).catch(() => null);
      if (answer !== null) return;
      await Bun.sleep(20);
    }
  }

  async stop(): Promise<void> {
    this.#process.kill();
    await this.#process.exited;
    rmSync(this.directory, { recursive: true });
  }
}

/** What `docker login` leaves in a directory that DOCKER_CONFIG names. */
function login(directory: string, config: object): string {
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, "config.json"), JSON.stringify(config));
  return directory;
}

function docker(...words: readonly string[]): void {
  const ran = Bun.spawnSync(["docker", ...words]);
  if (ran.exitCode !== 0) throw new Error(`docker ${words.join(" ")}: ${ran.stderr}`);
}

const [port = 0] = await freePorts(1);
describe.skipIf(isMissing("docker", "registry"))("images of a private registry", () => {
  const { DOCKER_CONFIG: configBefore, PATH: pathBefore } = process.env;
  const image = `127.0.0.1:${port}/team/tool:1`;
  const auth = btoa(`${USER}:${PASSWORD}`);
  let lab: DriverLab;
  let registry: Registry;
  let [known, outsider] = ["", ""];

  beforeAll(async () => {
    lab = new DriverLab((directory) => new DockerDriver({ hostKey, directory }));
    registry = new Registry(port);
    known = login(join(registry.directory, "known"), { auths: { [registry.address]: { auth } } });
    outsider = login(join(registry.directory, "stranger"), {});
    await registry.ready();
    docker("tag", "alpine:latest", image);
    docker("--config", known, "push", "--quiet", image);
    docker("rmi", image);
  });
  afterAll(async () => {
    if (configBefore === undefined) Reflect.deleteProperty(process.env, "DOCKER_CONFIG");
    else process.env["DOCKER_CONFIG"] = configBefore;
    process.env["PATH"] = pathBefore;
    Bun.spawnSync(["docker", "rmi", image]);
    lab.remove();
    await registry.stop();
  });

  test("need credentials, and a job that may not pull fails immediately", async () => {
    process.env["DOCKER_CONFIG"] = outsider;

    const rejected = await lab.run(["true"], { image }).then(String, String);
    const never = await lab.run(["true"], { image, pull: "never" }).then(String, String);

    expect(rejected).toContain(`no-image: cannot pull image ${image} (`);
    // The containerd image store words the registry's rejection differently.
    expect(rejected).toMatch(/\(Head "http:|pull access denied/);
    expect(rejected).toContain(`docker login ${registry.address}`);
    expect(never).toContain(`no-image: image ${image} not found`);
  });

  test("are pulled with the credentials of `docker login`, with progress", async () => {
    process.env["DOCKER_CONFIG"] = known;
    const reported: string[] = [];
    const launch = lab.launch(["echo", "hi"], { image });

    const started = await lab.driver.start(launch, {
      mayStart: () => true,
      signal: new AbortController().signal,
      onProgress: (detail) => void reported.push(detail),
    });

    expect(started.ok).toBe(true);
    expect(reported).toEqual([`pulling ${image}`]);
    if (started.ok) await started.value.exited;
    await lab.driver.remove(launch.attemptId);
  });

  test("are pulled with a credential helper, and again with `always`", async () => {
    const helper = join(registry.directory, "docker-credential-nltest");
    const answer = JSON.stringify({ Username: USER, Secret: PASSWORD });
    writeFileSync(helper, `#!/bin/sh\n[ "$(cat)" = ${registry.address} ] && echo '${answer}'\n`);
    chmodSync(helper, 0o755);
    process.env["PATH"] = `${registry.directory}:${pathBefore}`;
    process.env["DOCKER_CONFIG"] = login(join(registry.directory, "helped"), {
      credsStore: "nltest",
    });

    const { stdout } = await lab.run(["echo", "hi"], { image, pull: "always" });

    writeFileSync(helper, "#!/bin/sh\necho the session has expired; exit 1\n");
    const expired = await lab.run(["true"], { image, pull: "always" }).then(String, String);
    process.env["DOCKER_CONFIG"] = outsider;
    const always = await lab.run(["true"], { image, pull: "always" }).then(String, String);
    const missing = await lab.run(["echo", "there"], { image });
    expect(stdout).toBe("hi\n");
    expect(expired).toEndWith("docker-credential-nltest failed: the session has expired");
    expect(always).toContain("cannot pull image");
    expect(missing.stdout).toBe("there\n");
  });
});
