import { expect, test } from "bun:test";
import type { DriverStatus } from "../../platform/task-host.ts";
import { driverFallback } from "./driver-fallback.ts";

const driver = (name: DriverStatus["name"], detail = "", usable = detail === ""): DriverStatus => ({
  name,
  usable,
  detail,
  limits: ["memory", "cpu", "pids"],
});

const ALL = [driver("docker"), driver("bubblewrap"), driver("unshare"), driver("plain")];

test("does not warn when the first driver works", () => {
  expect(driverFallback(ALL, "auto")).toBe("");
});

test("does not warn before the drivers are known", () => {
  expect(driverFallback([], "auto")).toBe("");
});

test("names the fallback driver and the reason", () => {
  const drivers = [driver("docker", "no daemon"), ...ALL.slice(1)];

  expect(driverFallback(drivers, "auto")).toBe(
    "jobs without an image run in bubblewrap (docker: no daemon)",
  );
});

test("Docker without the default image also causes a fallback", () => {
  const drivers = [driver("docker", "the image is missing", true), ...ALL.slice(1)];

  expect(driverFallback(drivers, "auto")).toBe(
    "jobs without an image run in bubblewrap (docker: the image is missing)",
  );
});

test("drivers that were not selected cause no fallback", () => {
  const drivers = [driver("docker", "process only", false), ...ALL.slice(1)];

  expect(driverFallback(drivers, "process")).toBe("");
});

test("always warns about plain processes, with reasons if plain was not selected", () => {
  const none = (name: DriverStatus["name"]) => driver(name, "is not here");
  const drivers = [none("docker"), none("bubblewrap"), none("unshare"), driver("plain")];

  expect(driverFallback(ALL, "plain")).toBe("jobs run as plain processes, without isolation");
  expect(driverFallback(drivers, "auto")).toBe(
    "jobs run as plain processes, without isolation (docker: is not here; bubblewrap: is not here; unshare: is not here): see nl doctor",
  );
});

test("warns about a driver that enforces no limits, even if it is the first choice", () => {
  const [bubblewrap] = ALL.slice(1).map((one) => ({ ...one, limits: ["pids"] }));
  if (bubblewrap === undefined) throw new Error("there is one");

  expect(driverFallback([bubblewrap], "process", true)).toContain("cannot create cgroups");
  expect(driverFallback([bubblewrap], "process", false)).toBe(
    "jobs without an image run in bubblewrap (bubblewrap: memory and cpu are limited only " +
      "if nl runs as root or systemd delegates cgroups to its user)",
  );
});

test("reports that no driver works, and why", () => {
  expect(driverFallback([driver("docker", "no daemon")], "docker")).toBe(
    "jobs without an image cannot run here (docker: no daemon): see nl doctor",
  );
});

test("a Docker daemon without cgroups is not blamed on nl's account", () => {
  const docker = { name: "docker", usable: true, detail: "", limits: [] } as const;

  expect(driverFallback([docker], "auto", false)).toContain("the daemon has no cgroups");
});

test("does not warn if only bubblewrap may create namespaces", () => {
  expect(driverFallback([driver("unshare", "denied"), driver("bubblewrap")], "process")).toBe("");
});
