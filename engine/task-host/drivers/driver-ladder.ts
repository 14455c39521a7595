import { unreachable } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { DEFAULT_IMAGE, type DriverChoice, type JobSpec } from "../../model/job-spec.ts";
import { sandboxRemedy } from "../../model/jobs/needs-sandbox.ts";
import { privilegedPrincipal } from "../../model/jobs/restricted.ts";
import {
  autoOrder,
  type Capability,
  driverKind,
  needsOwnFiles,
} from "../../model/node/driver-capabilities.ts";
import { mayRunPlain, type PlainAccess } from "../../model/node/plain-access.ts";
import type { DriverStatus, TaskRequest } from "../../platform/task-host.ts";
import type { DriverProbe, StartFailure, TaskDriver } from "./task-driver.ts";

type DriverName = DriverStatus["name"];

/** What the operator allows on this node. */
export type DriverPolicy = {
  /** `auto` allows all drivers; any other choice allows only that one. */
  readonly choice: DriverChoice;
  readonly plainFor: PlainAccess;
  /** `auto` may choose `plain` if no other driver works. */
  readonly hasPlainFallback?: boolean | undefined;
  readonly defaultImage?: string;
};

/**
 * A missing driver may be installed while the host runs, but probing a hung daemon takes seconds.
 */
const PROBE_VALID_MILLIS = 10_000;

/** How long a job waits for a Docker daemon that used to work, as during an upgrade. */
const DOCKER_TIMEOUT_MILLIS = 30_000;
const DOCKER_POLL_MILLIS = 200;

export const OTHER_CHOICE = "this node is configured to run jobs with the driver";
export const NO_PLAIN =
  "jobs without a sandbox are not allowed by this node's configuration: nl agent --allow plain";

const NO_CONSENT =
  "this node has no sandbox (nl doctor shows why), and runs a job unconfined only with consent: " +
  "give the job --here or --driver plain, or start the node with --driver plain, as in nl up --driver plain (nl help confinement)";

type Chooser = Pick<TaskRequest, "spec" | "principal" | "mayBeUnconfined">;

/** `at` is when the probe ended. */
type Known = { readonly probe: DriverProbe; readonly at: number };

/**
 * Chooses the driver for a job: Docker if it specifies an image, otherwise the first of Docker,
 * unshare, bubblewrap and landlock that works and is allowed. Plain follows only with consent.
 */
export class DriverLadder {
  readonly #drivers: ReadonlyMap<DriverName, TaskDriver>;
  readonly #policy: DriverPolicy;
  readonly #known = new Map<DriverName, Promise<Known>>();
  #hasDockerWorked = false;
  #isDockerImpaired = false;
  /** Whether `statuses` last reported that Docker runs jobs without an image; null before that. */
  #isDockerReported: boolean | null = null;

  constructor(drivers: readonly TaskDriver[], policy: DriverPolicy) {
    this.#drivers = new Map(drivers.map((driver) => [driver.name, driver]));
    this.#policy = policy;
  }

  driver(name: string): TaskDriver | null {
    return this.#drivers.get(name as DriverName) ?? null;
  }

  all(): readonly TaskDriver[] {
    return [...this.#drivers.values()];
  }

  /** The drivers that this node's configuration allows, or that it has used before. */
  toSweep(): readonly TaskDriver[] {
    return this.all().filter(({ name, wasUsed }) => wasUsed || this.#rejection(name) === null);
  }

  /** Docker worked for a previous host. After a reboot it may just not have started yet. */
  expectDocker(): void {
    this.#hasDockerWorked = true;
  }

  /**
   * The status of each driver, best first. A driver that is not allowed is reported as unusable.
   */
  async statuses(): Promise<readonly DriverStatus[]> {
    const statuses = this.all().map(async (driver) => {
      const { name } = driver;
      const rejection = this.#rejection(name);
      if (rejection !== null)
        return { name, usable: false, detail: rejection, limits: driver.limits?.() ?? [] };
      const probe = await this.#probe(name);
      const { status, runsUnnamed } = probe;
      if (name === "docker") this.#isDockerReported = status.usable && runsUnnamed;
      const lacks = status.usable ? [...lacksOf(probe), ...(driver.lacks?.() ?? [])] : [];
      return lacks.length === 0 ? status : { ...status, lacks };
    });
    return this.#withConsent(await Promise.all(statuses));
  }

  /** Lets jobs avoid a node on which they would need the plain driver, and not get it. */
  #withConsent(statuses: readonly DriverStatus[]): readonly DriverStatus[] {
    const best = statuses.find(({ name, usable }) => usable && name !== "docker");
    if (best?.name !== "plain" || this.#hasConsent()) return statuses;
    return statuses.map((one) => (one === best ? { ...one, lacks: ["confinement"] } : one));
  }

  #hasConsent(): boolean {
    return this.#policy.choice === "plain" || this.#policy.hasPlainFallback === true;
  }

  /**
   * Waits for a Docker daemon that may come back, until `signal` aborts. Otherwise each job would
   * fail immediately and free its slot for the next, and a short restart would fail the whole
   * queue.
   */
  async choose(job: Chooser, signal: AbortSignal): Promise<Result<TaskDriver, StartFailure>> {
    const { spec } = job;
    if (spec.here !== "") return this.#withoutSandbox(signal);
    const steps = stepsFor(spec);
    if (spec.image !== "" && !steps.includes("docker")) {
      const detail = `an image requires Docker, but the job specifies the driver ${spec.driver}`;
      return err({ kind: "not-started", detail });
    }
    const reported = await this.#awaitFirstOf(steps, job, signal);
    // The report can be out of date, and another driver is better than a failure.
    const mayFallBack = !reported.ok && steps.length > 1 && !signal.aborted;
    const tried = mayFallBack ? await this.#firstOf(steps, job, signal) : reported;
    return tried.ok ? tried : err(summaryOf(tried.error));
  }

  async #awaitFirstOf(
    steps: readonly DriverName[],
    job: Chooser,
    signal: AbortSignal,
  ): Promise<Result<TaskDriver, readonly StartFailure[]>> {
    const until = performance.now() + DOCKER_TIMEOUT_MILLIS;
    for (;;) {
      const tried = await this.#firstOf(this.#asReported(steps, job.spec), job, signal);
      if (tried.ok) return tried;
      const isWorthWaiting = this.#isDockerUnavailable(tried.error) && performance.now() < until;
      if (!isWorthWaiting || signal.aborted) return tried;
      await Bun.sleep(DOCKER_POLL_MILLIS);
      this.#known.delete("docker");
    }
  }

  /**
   * An image and the node have different programs. A job that can use either gets the one that the
   * node reports, and does not depend on whether a busy daemon answers a single probe in time.
   */
  #asReported(steps: readonly DriverName[], spec: JobSpec): readonly DriverName[] {
    const hasChoice = steps.length > 1 && steps.includes("docker");
    if (!hasChoice || this.#isDockerReported === null || this.#policy.choice !== "auto")
      return steps;
    if (this.#isDockerReported && this.#isDockerImpaired) return this.#demoteDocker(spec);
    return steps.filter((name) => (name === "docker") === this.#isDockerReported);
  }

  /** A job that Docker can run gets no weaker driver, and the node's own default image if it has one. */
  #demoteDocker(spec: JobSpec): readonly DriverName[] {
    const hasOwnImage = (this.#policy.defaultImage ?? DEFAULT_IMAGE) !== DEFAULT_IMAGE;
    if (hasOwnImage && !needsOwnFiles(spec)) return ["docker"];
    const order = autoOrder(spec, ["files"]);
    const kinds = order.slice(0, order.indexOf("docker") + 1);
    return kinds.flatMap((kind) => allowedBy("auto").filter((name) => driverKind(name) === kind));
  }

  /** A job with `here` needs an account instead of a driver permission: see `prepareSandbox`. */
  async #withoutSandbox(signal: AbortSignal): Promise<Result<TaskDriver, StartFailure>> {
    const driver = this.#drivers.get("plain");
    const { status } = await this.#probeUntilKnown("plain", signal);
    if (driver !== undefined && status.usable) return ok(driver);
    return err({ kind: "not-started", detail: `here: ${status.detail}` });
  }

  /** Returns the first driver that works, or else why each one does not. */
  async #firstOf(
    steps: readonly DriverName[],
    job: Chooser,
    signal: AbortSignal,
  ): Promise<Result<TaskDriver, readonly StartFailure[]>> {
    const failures: StartFailure[] = [];
    for (const name of steps) {
      if (name === "landlock" && job.mayBeUnconfined) continue;
      const tried = await this.#try(name, job, signal);
      if (tried.ok) return tried;
      failures.push(tried.error);
    }
    return err(failures);
  }

  async #try(
    name: DriverName,
    job: Chooser,
    signal: AbortSignal,
  ): Promise<Result<TaskDriver, StartFailure>> {
    const { spec } = job;
    const kind = name === "docker" ? "no-docker" : "not-started";
    const rejection =
      this.#rejection(name) ??
      (driverKind(name) === "plain" ? this.#plainRejection(name, job) : null);
    if (rejection !== null) return err({ kind, detail: rejection });
    const driver = this.#drivers.get(name);
    if (driver === undefined) return err({ kind, detail: `this node has no driver ${name}` });
    const { status, runsUnnamed } = await this.#probeUntilKnown(name, signal);
    if (!status.usable) return err({ kind, detail: `${name}: ${status.detail}` });
    if (spec.image !== "" || runsUnnamed) return ok(driver);
    return err({ kind: "no-image", detail: status.detail });
  }

  /** Returns null if the operator allows the driver. */
  #rejection(name: DriverName): string | null {
    const { choice } = this.#policy;
    if (!allowedBy(choice).includes(name)) {
      return `${OTHER_CHOICE} ${choice} only`;
    }
    if (driverKind(name) === "plain" && this.#policy.plainFor === "nobody") {
      return NO_PLAIN;
    }
    return null;
  }

  /** Landlock does not keep a job from other users, so it needs the same permission as plain. */
  #plainRejection(name: DriverName, { spec, principal, mayBeUnconfined }: Chooser): string | null {
    const { plainFor } = this.#policy;
    if (mayRunPlain(plainFor, privilegedPrincipal(spec, principal))) {
      const isChosen = name !== "plain" || spec.driver === "plain" || mayBeUnconfined;
      return isChosen || this.#hasConsent() ? null : NO_CONSENT;
    }
    const subject = plainFor === "admins" ? "users" : `its owner, ${plainFor},`;
    return `this node runs jobs without a sandbox only for ${subject} with the admin role: ${sandboxRemedy(spec)}`;
  }

  /** Whether Docker is allowed and used to work, but was unavailable for the last job. */
  #isDockerUnavailable(failures: readonly StartFailure[]): boolean {
    const isMissed = failures.some(({ kind }) => kind === "no-docker");
    return isMissed && this.#hasDockerWorked && this.#rejection("docker") === null;
  }

  /** A busy machine must neither fail a job nor give it a weaker sandbox. */
  async #probeUntilKnown(name: DriverName, signal: AbortSignal): Promise<DriverProbe> {
    for (;;) {
      const probe = await this.#probe(name);
      if (!probe.hasTimedOut || signal.aborted) return probe;
    }
  }

  async #probe(name: DriverName): Promise<DriverProbe> {
    const known = this.#known.get(name);
    if (known !== undefined) {
      const { probe: last, at } = await known;
      const ageMillis = performance.now() - at;
      // A working sandbox keeps working, but a daemon can stop at any time.
      const isValid = last.status.usable ? name !== "docker" : ageMillis < PROBE_VALID_MILLIS;
      if (isValid && !last.hasTimedOut) return last;
      // Callers that waited together share the next probe too.
      if (last.hasTimedOut && this.#known.get(name) !== known) return this.#probe(name);
    }
    const probing = this.#drivers.get(name)?.probe() ?? Promise.resolve(absent(name));
    const next = probing.then((probe) => ({ probe, at: performance.now() }));
    this.#known.set(name, next);
    const { probe } = await next;
    if (name === "docker" && probe.status.usable) {
      this.#hasDockerWorked = true;
      this.#isDockerImpaired = probe.isImpaired === true;
    }
    return probe;
  }
}

function summaryOf(failures: readonly StartFailure[]): StartFailure {
  const [only] = failures;
  if (only !== undefined && failures.length === 1) return only;
  // The other drivers' errors would bury the way out.
  const unconsented = failures.find((failure) => failure.detail === NO_CONSENT);
  if (unconsented !== undefined) return unconsented;
  const detail = [...new Set(failures.map((failure) => failure.detail))].join("; ");
  const isExcluded = failures.every((failure) => failure.detail.startsWith(OTHER_CHOICE));
  const remedy = isExcluded ? "; to allow every driver, start the node with --driver auto" : "";
  return {
    kind: "not-started",
    detail: `no driver on this node can run this job: ${detail}${remedy}`,
  };
}

/** The drivers that a job can use, best first. A job with an image never falls back. */
function stepsFor(spec: JobSpec): readonly DriverName[] {
  return spec.image === "" ? allowedBy(spec.driver) : allowedBy(spec.driver).slice(0, 1);
}

/** A usable driver's probe shows what it lacks. */
const lacksOf = ({ runsUnnamed, isImpaired }: DriverProbe): readonly Capability[] => [
  ...(runsUnnamed ? [] : (["default-image"] as const)),
  ...(isImpaired ? (["files"] as const) : []),
];

/** The drivers that a choice allows, best first. */
export function allowedBy(choice: DriverChoice): readonly DriverName[] {
  switch (choice) {
    case "auto":
      return ["docker", "unshare", "bubblewrap", "landlock", "plain"];
    case "docker":
      return ["docker"];
    case "process":
      return ["unshare", "bubblewrap"];
    case "plain":
      return ["plain"];
    default:
      return unreachable(choice);
  }
}

const absent = (name: DriverName): DriverProbe => ({
  status: { name, usable: false, detail: `this node has no driver ${name}`, limits: [] },
  runsUnnamed: false,
});
