import { afterEach, beforeEach, describe, expect, setDefaultTimeout, test } from "bun:test";
import { appendFileSync, mkdirSync } from "node:fs";
import { $ } from "bun";
import { Lab } from "../cluster/harness/lab.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { ANN, DockerMachine } from "./docker-machine.ts";

setDefaultTimeout(600_000);

/** Daemons whose description of themselves does not show who owns a container's files. */

const JOB =
  "--upload project --artifact out -- sh -ec 'umask 077; mkdir out; cat in in >out/twice'";

describe.skipIf(isMissing("root", "ip", "docker", "podman"))("a job writes to its upload", () => {
  let lab: Lab;

  beforeEach(async () => {
    lab = new Lab();
    await installBinary(lab.path("bin/nl"));
    const root = lab.path("image");
    mkdirSync(root);
    const container = (await $`docker create alpine:latest true`.text()).trim();
    await $`docker export ${container} | tar -xC ${root}; docker rm ${container}`.quiet();
    appendFileSync(`${root}/etc/passwd`, "app:x:4322:4323::/:/bin/sh\n");
    await $`tar -cC ${root} -f ${lab.path("image.tar")} .`;
  });
  afterEach(() => lab.close());

  test.each([
    ["rootless Podman", "podman", ["2140000:65536"]],
    ["userns-remap with several ranges", "remapped", ["2140000:1000", "2340000:64536"]],
    ["userns-remap with user 0 as the account", "remapped", [`${ANN}:1`, "2140000:65535"]],
  ] as const)("under %s", async (_, setting, ranges) => {
    const machine = await DockerMachine.start(lab, setting, [...ranges]);
    const load = (name: string, user: string): string =>
      setting === "podman"
        ? `podman --url $DOCKER_HOST import -c USER=${user} ${lab.path("image.tar")} ${name}`
        : `docker import -c 'USER ${user}' ${lab.path("image.tar")} ${name}`;

    // The default image is absent, as on a new machine.
    await machine.output(`${load("localhost/own", "0")}; ${load("localhost/named", "app")}
      mkdir project; (umask 077; echo private >project/in)
      nl up --nodes 1`);

    for (const name of ["own", "named"]) {
      const script = `nl run --name ${name} --image localhost/${name} ${JOB}; nl cp ${name}:out/twice -`;
      expect(await machine.output(script)).toBe("private\nprivate\n");
    }
    const tasks = "ls .local/share/nl/dev/n1/*/tasks/*/upload";
    await until("the uploads are deleted", async () => (await machine.run(tasks)).stdout === "");
    await machine.output("nl down --now");
  });

  test("and to its owner's directory, under rootless Podman with keep-id", async () => {
    const settings = lab.path("podman/.config/containers/containers.conf");
    await Bun.write(settings, '[containers]\nuserns = "keep-id"\n');
    const machine = await DockerMachine.start(lab, "podman");

    const written = await machine.output(`mkdir project; echo private >project/in
      podman --url $DOCKER_HOST import ${lab.path("image.tar")} localhost/own >&2
      nl up --nodes 1 >&2
      nl run --image localhost/own ${JOB}
      nl run --image localhost/own --volume "$PWD/project:/p" -- cp /p/in /p/out
      cat project/out; nl down --now`);

    expect(written).toBe("private\n");
  });
});
