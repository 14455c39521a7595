import { keepsFiles } from "../files/outputs.ts";
import type { JobSpec } from "../job-spec.ts";
import { needsSandbox, sandboxOption } from "../jobs/needs-sandbox.ts";
import { gpusOfNode } from "./gpus.ts";
import { RUNTIME_PATH } from "./runtime-path.ts";

/** What jobs need from a driver, and which driver a node gives them (ADR-0116). */

export type DriverKind = "docker" | "process" | "plain";

/** Each text completes "has no". */
export const CAPABILITIES = {
  sandbox: "sandbox",
  confinement: "sandbox or Landlock",
  container: "container driver",
  bridge: "bridge network in its process sandbox",
  root: "root user in its process sandbox",
  "listed-gpus": "list of GPUs for its process sandbox",
  "default-image": "default image in its Docker daemon",
  files: "Docker daemon that can use nl's files",
  init: "Docker daemon that can run nl's init",
} as const;

export type Capability = keyof typeof CAPABILITIES;

/** A node's drivers, best first, with what each lacks. */
export type NodeDrivers = readonly {
  readonly kind: DriverKind;
  readonly lacks: readonly Capability[];
}[];

type Labels = Readonly<Record<string, string>>;
type Reported = { readonly name: string; readonly lacks?: readonly string[] };

const LACKS_LABEL = "nl.lacks/";

/** What no driver of a kind has. */
const NEVER: Readonly<Record<DriverKind, readonly Capability[]>> = {
  docker: [],
  process: ["container"],
  plain: ["sandbox", "container"],
};

/** Host directories in a process sandbox. The loader's files affect programs that run as root. */
export const SYSTEM_DIRECTORY =
  /^\/(?:(?:usr|bin|sbin|lib\w*|proc|dev|sys)(?:\/.*)?|etc(?:\/ld\.so.*)?)?$/;

/** A job that Landlock confines is a plain process, with the same permission and without mounts. */
export function driverKind(name: string): DriverKind {
  if (name === "landlock") return "plain";
  return name === "docker" || name === "plain" ? name : "process";
}

const isCapability = (name: string): name is Capability => Object.hasOwn(CAPABILITIES, name);

export const capabilityLabels = (drivers: readonly Reported[]): Labels =>
  Object.fromEntries(
    drivers.flatMap(({ name, lacks = [] }) =>
      lacks.length === 0 ? [] : [[`${LACKS_LABEL}${name}`, lacks.join()]],
    ),
  );

export function driversOfNode(node: {
  readonly id: string;
  readonly drivers: readonly string[];
  readonly labels: Labels;
}): NodeDrivers {
  const unlisted = gpusOfNode(node).ids.length === 0 ? (["listed-gpus"] as const) : [];
  return node.drivers.map((name) => {
    const kind = driverKind(name);
    const reported = node.labels[`${LACKS_LABEL}${name}`]?.split(",").filter(isCapability) ?? [];
    return { kind, lacks: [...NEVER[kind], ...reported, ...(kind === "process" ? unlisted : [])] };
  });
}

export function neededCapabilities(spec: JobSpec): readonly Capability[] {
  const targets = [
    ...spec.volumes.map(({ target }) => target),
    ...spec.files.map(({ path }) => path),
  ];
  const isNeeded: Readonly<Record<Capability, boolean>> = {
    // Without a sandbox, only root can change the user. A job that chose that driver may try.
    sandbox:
      spec.driver !== "plain" &&
      (spec.user !== "" || (sandboxOption(spec) ?? needsSandbox(spec)) !== null),
    confinement: spec.driver === "auto",
    container:
      spec.devices.length > 0 ||
      isImageUser(spec.user) ||
      targets.some((target) => SYSTEM_DIRECTORY.test(target)),
    bridge: spec.network === "bridge",
    root: /^0+(?::|$)/.test(spec.user),
    "listed-gpus": spec.gpus !== "",
    "default-image": spec.image === "",
    files: needsOwnFiles(spec),
    // A spec does not show whether its command leaves background processes.
    init: false,
  };
  return Object.keys(isNeeded)
    .filter(isCapability)
    .filter((name) => isNeeded[name]);
}

/** The driver that the node's task host would choose; undefined if the job allows none of them. */
export function likelyDriver(spec: JobSpec, drivers: NodeDrivers): NodeDrivers[number] | undefined {
  const choice = spec.image === "" ? spec.driver : "docker";
  if (choice !== "auto") return drivers.find(({ kind }) => kind === choice);
  const order = autoOrder(spec, drivers.find(({ kind }) => kind === "docker")?.lacks ?? []);
  return order.flatMap((wanted) => drivers.find(({ kind }) => kind === wanted) ?? [])[0];
}

/**
 * A Docker that failed the probe job still runs the jobs that need none of nl's files. For those it
 * is better than no sandbox, and best if they depend on something that a container provides.
 */
export function autoOrder(
  spec: JobSpec,
  dockerLacks: readonly Capability[],
): readonly DriverKind[] {
  const isImpaired = dockerLacks.includes("files");
  if (dockerLacks.includes("default-image") || (isImpaired && needsOwnFiles(spec))) {
    return ["process", "plain", "docker"];
  }
  return isImpaired && !mayNeedContainer(spec)
    ? ["process", "docker", "plain"]
    : ["docker", "process", "plain"];
}

/** Whether the user is a name that only an image can resolve. */
export const isImageUser = (user: string): boolean => !/^(?:[\d:]*|nobody)$/.test(user);

/** Whether nl mounts files of its own directory. Inputs and results imply an upload and artifacts. */
export const needsOwnFiles = (spec: JobSpec): boolean =>
  spec.upload !== "" ||
  keepsFiles(spec) ||
  spec.files.length > 0 ||
  spec.secrets.some(({ variable }) => variable === "") ||
  [...spec.entrypoint, ...spec.command].some((word) => word.includes(RUNTIME_PATH));

/** A process sandbox rejects some values of these fields. A volume may be hidden from the daemon. */
const mayNeedContainer = ({ network, devices, gpus, user, volumes }: JobSpec): boolean =>
  devices.length > 0 ||
  (volumes.length === 0 && (network === "bridge" || gpus !== "" || user !== ""));
