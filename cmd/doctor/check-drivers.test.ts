import { expect, test } from "bun:test";
import type { DriverStatus } from "../../engine/platform/task-host.ts";
import { SOCKET_DENIED } from "../../engine/task-host/drivers/docker/access/socket-access.ts";
import { findDrivers } from "./check-drivers.ts";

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
  const lacking = status("docker", { detail: "the image alpine:latest is not there" });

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
