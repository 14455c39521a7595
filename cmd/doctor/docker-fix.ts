import { join } from "node:path";
import type { DriverStatus } from "../../engine/platform/task-host.ts";
import {
  SOCKET_DENIED,
  socketAccessFix,
} from "../../engine/task-host/drivers/docker/access/socket-access.ts";
import { UNSEEN_FILES } from "../../engine/task-host/drivers/driver-fallback.ts";
import { unitDirectory } from "../agent/service-unit.ts";
import { asRoot, installCommand } from "./install-command.ts";
import { isContainer, type Machine } from "./machine.ts";

/** The next step towards running jobs in containers; empty if none is known to work here. */
export function dockerFix({ usable, detail }: DriverStatus, machine: Machine): string {
  if (detail.startsWith(UNSEEN_FILES)) {
    return "set NL_DATA_DIR to a directory that the daemon sees at the same path";
  }
  if (usable) return pullCommand(detail, machine);
  // With a custom DOCKER_HOST, nl cannot know how to start Docker.
  if ((machine.env["DOCKER_HOST"] ?? "") !== "") return "";
  if (machine.exists(join(unitDirectory("user", machine.env), "docker.service"))) {
    return "systemctl --user start docker && docker context use rootless";
  }
  if (detail.startsWith(SOCKET_DENIED)) return socketAccessFix();
  if (isContainer(machine)) return "";
  if (machine.which("dockerd") !== null) {
    return asRoot(hasSystemd(machine) ? "systemctl start docker" : "service docker start", machine);
  }
  return machine.which("podman") === null ? installCommand("docker", machine) : podmanFix(machine);
}

/** Only the detail names the node's default image. */
function pullCommand(detail: string, { env }: Machine): string {
  const [, image] = /`docker pull (\S+)`/.exec(detail) ?? [];
  if (image === undefined) return "";
  return `${env["DOCKER_HOST"]?.endsWith("/podman.sock") ? "podman" : "docker"} pull ${image}`;
}

/** nl does not use the socket by itself, because that would move a node's jobs into an image. */
function podmanFix(machine: Machine): string {
  const runtime = machine.isRoot ? "/run" : machine.env["XDG_RUNTIME_DIR"];
  if (runtime === undefined) return "";
  const socket = join(runtime, "podman/podman.sock");
  const use = `export DOCKER_HOST=unix://${socket}`;
  if (machine.exists(socket)) return use;
  const enable = `systemctl ${machine.isRoot ? "" : "--user "}enable --now podman.socket`;
  return hasSystemd(machine) ? `${enable} && ${use}` : "";
}

const hasSystemd = ({ exists }: Machine): boolean => exists("/run/systemd/system");
