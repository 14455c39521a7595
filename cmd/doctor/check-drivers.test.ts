import { describe, expect, test } from "bun:test";
import type { DriverStatus } from "../../engine/platform/task-host.ts";
import { SOCKET_DENIED } from "../../engine/task-host/drivers/docker/access/socket-access.ts";
import { missingImage } from "../../engine/task-host/drivers/docker/failure.ts";
import { UNSEEN_FILES } from "../../engine/task-host/drivers/driver-fallback.ts";
import { findDrivers } from "./check-drivers.ts";
import { findNetwork } from "./check-machine.ts";
import { fine } from "./finding.ts";
import type { Machine } from "./machine.ts";
import { withTrials } from "./with-trials.ts";

const LIMITS = ["memory", "cpu", "pids"];

const status = (
  name: DriverStatus["name"],
  overrides: Partial<DriverStatus> = {},
): DriverStatus => ({
  name,
  usable: true,
  detail: "",
  limits: LIMITS,
  ...overrides,
});

const statesOf = (drivers: readonly DriverStatus[]) =>
  Object.fromEntries(findDrivers(drivers).map(({ check, state }) => [check, state]));

test("reports a failure when no driver works", () => {
  const broken = [status("docker", { usable: false }), status("plain", { usable: false })];

  expect(statesOf(broken)).toMatchObject({ jobs: "failure", docker: "warning", plain: "warning" });
});

test("warns about jobs without isolation or limits", () => {
  const onlyPlain = [status("docker", { usable: false }), status("plain", { limits: [] })];

  expect(statesOf(onlyPlain)).toMatchObject({ jobs: "warning", limits: "warning" });
});

test("suggests one command when Docker lacks the default image", () => {
  const lacking = status("docker", { detail: missingImage("alpine:latest") });

  const findings = findDrivers([lacking, status("bubblewrap")]);

  expect(findings[0]).toMatchObject({ check: "jobs", detail: "run in bubblewrap" });
  expect(findings[1]).toMatchObject({ state: "warning", fix: "docker pull alpine:latest" });
});

test("reports the limits that the task hosts have, not those of its own process", () => {
  const limited = [status("bubblewrap")];
  const unlimited = [status("bubblewrap", { limits: [], detail: "limits not enforced" })];
  const withoutDocker = [status("docker", { usable: false }), ...unlimited];

  expect(findDrivers(unlimited, [limited]).slice(1)).toMatchObject([
    { detail: "works, limits memory, cpu, pids" },
    { check: "limits", state: "ok" },
  ]);
  expect(findDrivers(limited, [limited, unlimited]).at(-1)?.state).toBe("warning");
  expect(findDrivers([status("docker"), ...limited], [withoutDocker]).at(-1)?.state).toBe(
    "warning",
  );
});

test("does not advise starting a Docker that runs jobs without limits", () => {
  const rootless = [status("docker", { limits: [] })];

  expect(findDrivers(rootless, [rootless]).at(-1)).toMatchObject({
    detail: "memory, cpu, pids limits are not enforced: the Docker daemon has no cgroups for them",
    fix: expect.stringContaining("rootless"),
  });
});

test("reports a task host that lacks the access to Docker that this process has", () => {
  const detail = `${SOCKET_DENIED}: reboot`;
  const host = [status("docker", { usable: false, detail }), status("bubblewrap")];

  expect(findDrivers([status("docker"), status("bubblewrap")], [host]).slice(0, 2)).toMatchObject([
    { check: "jobs", detail: "run in bubblewrap" },
    { check: "docker", state: "warning", detail },
  ]);
});

test("jobs cannot run if the node's only driver fails, whatever works in this process", () => {
  const detail = "this node is configured to run jobs with the driver docker only";
  const host = [
    status("docker", { usable: false, detail: "no socket" }),
    status("unshare", { usable: false, detail }),
  ];

  expect(findDrivers([status("docker"), status("unshare")], [host]).slice(0, 3)).toMatchObject([
    { check: "jobs", state: "failure" },
    { check: "docker", state: "warning", detail: "no socket" },
    { check: "unshare", state: "ok" },
  ]);
});

test("warns about a Docker that cuts off background processes", () => {
  expect(statesOf([status("docker", { lacks: ["init"] })])).toMatchObject({
    jobs: "ok",
    docker: "warning",
  });
});

test("a check that found its program passes only if the test job does", () => {
  const findings = [fine("pasta", "found"), fine("starter", ""), fine("jobs", "run in unshare")];
  const states = (errors: Parameters<typeof withTrials>[1]) =>
    withTrials(findings, errors).map(({ state }) => state);

  expect(states({ limits: "", bridge: "no route", reuse: "" })).toEqual(["warning", "ok", "ok"]);
  expect(states({ limits: "", bridge: "", reuse: "EPERM" })).toEqual(["ok", "warning", "ok"]);
  expect(states({ limits: "EINVAL", bridge: "", reuse: "" })).toEqual(["ok", "ok", "warning"]);
  expect(states(null)).toEqual(["warning", "warning", "ok"]);
});

describe("a fix", () => {
  const APPARMOR = "kernel.apparmor_restrict_unprivileged_userns=1";
  const PODMAN_SOCKET = "/run/user/7/podman/podman.sock";
  const broken = (name: DriverStatus["name"]) => status(name, { usable: false });

  /** An ordinary user's machine with these programs, files and kernel settings. */
  const machineWith = (...facts: readonly string[]): Machine => ({
    isRoot: false,
    env: { HOME: "/home/ada", XDG_RUNTIME_DIR: "/run/user/7" },
    which: (program) => (facts.includes(program) ? `/usr/bin/${program}` : null),
    exists: (path) => facts.includes(path),
    canOpen: (path) => facts.includes(path),
    sysctl: (key) => facts.find((fact) => fact.startsWith(`${key}=`))?.split("=")[1] ?? null,
  });

  const fixForJobs = (machine: Machine, docker = broken("docker")) =>
    findDrivers([docker, broken("unshare"), broken("bubblewrap"), status("plain")], [], machine)[0]
      ?.fix;

  test.each<[string, readonly string[], RegExp]>([
    ["Ubuntu 24.04", ["apt-get", APPARMOR], /^sudo apt-get .* bubblewrap && .*apparmor_parser/],
    ["it with bubblewrap", ["apt-get", APPARMOR, "bwrap"], /^printf .*"\/usr\/bin\/bwrap".*userns/],
    [
      "Ubuntu 25.04",
      ["apt-get", APPARMOR, "/etc/apparmor.d/bwrap-userns-restrict"],
      /^sudo apt-get install -y bubblewrap$/,
    ],
    ["disabled namespaces", ["user.max_user_namespaces=0"], /=15000' \| sudo tee \/etc\/sysctl.d/],
    ["a container", ["apt-get", "/.dockerenv"], /^start this container .* seccomp=unconfined/],
    ["Podman", ["dnf", "podman", PODMAN_SOCKET], /^export DOCKER_HOST=unix:.*7\/podman/],
    ["a stopped Podman", ["podman", "/run/systemd/system"], /^systemctl --user .* && export/],
    ["a stopped Docker without systemd", ["dockerd"], /^sudo service docker start$/],
    ["an unknown system", [], /^$/],
  ])("for jobs without isolation suits %s", (_name, facts, expected) => {
    expect(fixForJobs(machineWith(...facts))).toMatch(expected);
  });

  test("pulls the node's own default image, unless the daemon cannot see files anyway", () => {
    const lack = missingImage("debian:13");
    const fixOf = (detail: string) => fixForJobs(machineWith(), status("docker", { detail }));

    expect(fixOf(lack)).toBe("docker pull debian:13");
    expect(fixOf(`${UNSEEN_FILES}, and ${lack}`)).toContain("NL_DATA_DIR");
  });

  test("installs nothing that would not be used", () => {
    const drivers = [broken("docker"), status("unshare"), broken("bubblewrap")];

    const findings = [
      ...findDrivers(drivers, [], machineWith("apt-get", "/.dockerenv")),
      findNetwork(false, machineWith("apt-get")),
      findNetwork(true, machineWith("apt-get", APPARMOR)),
    ];

    expect(findings.filter(({ fix }) => fix !== "")).toEqual([]);
  });

  test.each([[["apt-get"]], [["apt-get", "pasta"]]])(
    "is not pasta for a user who cannot open its device, with %j",
    (facts) => {
      const denied = findNetwork(true, machineWith(...facts));
      const allowed = findNetwork(true, machineWith(...facts, "/dev/net/tun"));

      expect(denied).toMatchObject({ detail: expect.stringContaining("/dev/net/tun"), fix: "" });
      expect(allowed.detail).not.toContain("/dev/net/tun");
    },
  );
});
