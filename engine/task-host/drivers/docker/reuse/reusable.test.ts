import { expect, test } from "bun:test";
import { mountObstacle } from "./reusable.ts";

const DOCKER = ["/proc rw", "/dev rw", "/sys ro", "/tmp rw", "/work rw", "/etc/hosts ro"];

const mountinfo = (mounts: readonly string[]): string =>
  ["1 0 0:1 / / ro", ...mounts.map((mount, index) => `${index + 2} 1 0:1 / ${mount}`)]
    .map((line) => `${line},relatime - tmpfs tmpfs rw\n`)
    .join("");

test("a container is not reused if its runtime adds a writable mount", () => {
  expect(mountObstacle(mountinfo(DOCKER))).toBeNull();
  expect(mountObstacle(mountinfo([...DOCKER, "/var/tmp rw"]))).toEndWith("writable /var/tmp");
  expect(mountObstacle(mountinfo([...DOCKER, "/workspace rw"]))).toEndWith("writable /workspace");
});
