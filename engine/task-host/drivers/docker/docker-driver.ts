import type Dockerode from "dockerode";
import { err, ok, type Result } from "../../../lib/result.ts";
import { type AttemptId, parseAttemptId } from "../../../model/ids.ts";
import { DEFAULT_IMAGE } from "../../../model/job-spec.ts";
import type { Capability } from "../../../model/node/driver-capabilities.ts";
import { nodeKeyOf } from "../../server/host-key.ts";
import type { HostSettings } from "../../server/host-settings.ts";
import { UNSEEN_FILES } from "../driver-fallback.ts";
import { type ProbeOutcome, runProbeJob } from "../probe-job.ts";
import { NODE_MARK } from "../process/sandbox.ts";
import { Slots } from "../slots.ts";
import type {
  BeforeAdoption,
  DriverProbe,
  RunningTask,
  StartFailure,
  StartGate,
  TaskDriver,
  TaskLaunch,
} from "../task-driver.ts";
import { unlessAborted } from "../unless-aborted.ts";
import { findIdMapping } from "./access/id-mapping.ts";
import { TaskFiles } from "./access/task-files.ts";
import { dockerAddress } from "./address.ts";
import { adoptContainer } from "./adoption.ts";
import { type DaemonCapabilities, dockerCapabilities } from "./capabilities.ts";
import { connectDocker } from "./connect.ts";
import { containerName, helperLabels, type ImageDefaults } from "./container.ts";
import { discard, discardQuietly, finishRemovals } from "./create.ts";
import { FailedPulls } from "./failed-pulls.ts";
import { CONFLICT, httpStatus, missingImage, noAnswer, startFailure } from "./failure.ts";
import { emptyImage, findImage, prepareImage } from "./image.ts";
import { AppliedDefaults } from "./image-defaults.ts";
import { ExitDelay } from "./init/exit-delay.ts";
import { writeProgram } from "./init/init-program.ts";
import { withProbeProgram } from "./init/probe-program.ts";
import { anyImage, guessCapabilities, probeDaemon, trialLabels, wasProbed } from "./probe.ts";
import type { Daemon } from "./reuse/open-container.ts";
import { killWarmContainers, WarmContainers } from "./reuse/warm-containers.ts";
import { aborted, type Starting, startContainer } from "./start.ts";
import { sweepContainers } from "./sweep.ts";
import { containerTask } from "./task.ts";
import { ImageUsers } from "./user.ts";
import { type DaemonLife, DaemonWatch } from "./watch.ts";

/** More concurrent starts do not make the daemon faster. */
const CONCURRENT_STARTS_MAX = 4;
const PROBE_MILLIS = 3000;
/** A busy daemon needs seconds for a probe job. A call to shut down times out after ten. */
const CLOSE_MILLIS = 8000;
/** A busy machine takes seconds to start a container. */
const TRIAL_MILLIS = 20_000;
/** The cause of a failed probe job may pass, but every job would wait for a new one. */
const FAILURE_VALID_MILLIS = 60_000;
/** Elements in reused containers start too often to probe for each. */
const IN_USE_VALID_MILLIS = 1_000;

export type DockerHost = {
  /** Distinguishes this host's containers from those of other nodes on the same machine. */
  readonly hostKey: string;
  readonly directory: string;
  readonly settings?: Pick<HostSettings, "defaultImage" | "reusesContainers">;
  /** The arrays that are known to have short elements. The driver adds those that it observes. */
  readonly shortArrays?: Set<string>;
};

type ProbeImage = { readonly id: string; readonly isDefault: boolean };

type Proof = { readonly life: DaemonLife; readonly capabilities: DaemonCapabilities };

/** The probe job in the default image, or with null without it. `failure` is empty if it passed. */
type JobTrial = {
  readonly imageId: string | null;
  readonly failure: Promise<string>;
  validUntil: number;
};

/**
 * Runs tasks as containers. They belong to the daemon, so they outlive the task host and the next
 * host adopts them. Short elements of an array reuse containers, which end with their host.
 */
export class DockerDriver implements TaskDriver {
  readonly name = "docker";
  readonly outlivesHost = true;
  readonly #failedPulls = new FailedPulls();
  readonly #host: DockerHost;
  readonly #slots = new Slots(CONCURRENT_STARTS_MAX);
  /** The containers of tasks that have not been removed yet. */
  readonly #names = new Map<AttemptId, string>();
  /** Containers that could not be adopted immediately, because the daemon was unavailable. */
  readonly #missed = new Set<AttemptId>();
  readonly #watch = new DaemonWatch();
  readonly #users = new ImageUsers();
  readonly #defaults = new AppliedDefaults();
  readonly #exitDelay: ExitDelay;
  readonly #warm: WarmContainers;
  #lastProbe: { readonly probe: DriverProbe; readonly at: number } | null = null;
  #docker: Dockerode | null = null;
  /** The probe result, valid until the daemon restarts. */
  #proof: Proof | null = null;
  /** Concurrent probes share one trial, because its container has a fixed name. */
  #trial: Promise<Result<DaemonCapabilities, string>> | null = null;

  #jobTrial: JobTrial | null = null;
  /** The attempt of the latest probe job, which no journal knows. */
  #probeAttempt: AttemptId | null = null;

  constructor(host: DockerHost) {
    this.#host = host;
    this.#exitDelay = new ExitDelay(host.directory);
    this.#warm = new WarmContainers({
      ...host,
      shortArrays: host.shortArrays ?? new Set(),
      slots: this.#slots,
      prepare: (launch, signal) => this.#prepareReuse(launch, signal),
    });
  }

  get #defaultImage(): string {
    return this.#host.settings?.defaultImage ?? DEFAULT_IMAGE;
  }

  async probe(): Promise<DriverProbe> {
    const last = this.#lastProbe;
    const isRecent = last !== null && performance.now() - last.at < IN_USE_VALID_MILLIS;
    if (isRecent && last.probe.status.usable && this.#warm.isInUse) return last.probe;
    const probe = await this.#probeNow();
    this.#lastProbe = { probe, at: performance.now() };
    return probe;
  }

  async #probeNow(): Promise<DriverProbe> {
    const connected = await this.#connect();
    if (!connected.ok) return unusable(connected.error);
    const docker = connected.value;
    try {
      await unlessAborted(AbortSignal.timeout(PROBE_MILLIS), docker.ping());
      const capabilities = await this.#prove(docker);
      if (!capabilities.ok) return unusable(capabilities.error);
      const signal = AbortSignal.timeout(PROBE_MILLIS);
      const image = await findImage(docker, this.#defaultImage, signal);
      const failure = await this.#tryImage(docker, image?.id ?? null);
      const lack = image === null ? missingImage(this.#defaultImage) : "";
      const detail = [failure, lack].filter(Boolean).join(", and ");
      return {
        status: { name: this.name, usable: true, limits: capabilities.value.limits, detail },
        runsUnnamed: image !== null,
        isImpaired: failure !== "",
      };
    } catch (error) {
      return unusable(noAnswer(error));
    }
  }

  async start(launch: TaskLaunch, gate: StartGate): Promise<Result<RunningTask, StartFailure>> {
    const connected = await this.#connect();
    if (!connected.ok) return err({ kind: "no-docker", detail: connected.error });
    const docker = connected.value;
    const files = new TaskFiles(docker, this.#host.hostKey, launch);
    const reused = await this.#startReused(launch, gate, files);
    if (reused !== null) return reused;
    const image = await this.#prepareImage(docker, launch, gate);
    if (!image.ok) return image;
    const start = () => this.#startNow({ docker, gate, files }, launch, image.value);
    const started = (await this.#slots.run(start, gate.signal)) ?? aborted();
    if (started.ok) {
      this.#warm.observe(launch, started.value);
      return ok(returningFiles(started.value, files));
    }
    // A failed start does not wait for a daemon that hangs.
    await unlessAborted(AbortSignal.timeout(TRIAL_MILLIS), files.takeBack()).catch(() => undefined);
    return started;
  }

  async adopt(launch: TaskLaunch, before: BeforeAdoption): Promise<RunningTask | null> {
    const name = containerName(launch);
    this.#names.set(launch.attemptId, name);
    const wasDaemonDown = before.isOfAnotherBoot || this.#missed.has(launch.attemptId);
    try {
      const docker = await this.#connectOrThrow();
      const ofHost = `nl.host=${this.#host.hostKey}`;
      if (launch.array) await killWarmContainers(docker, ofHost, (one) => this.#warm.isOwn(one));
      const container = docker.getContainer(name);
      const daemon = { docker, watch: this.#watch, exitDelay: this.#exitDelay, wasDaemonDown };
      const files = new TaskFiles(docker, this.#host.hostKey, launch);
      const task = await adoptContainer({ ...daemon, container, launch, before });
      if (task !== null) return returningFiles(task, files);
      await files.takeBack();
      return null;
    } catch (error) {
      if (httpStatus(error) === null) this.#missed.add(launch.attemptId);
      throw error;
    }
  }

  async remove(attemptId: AttemptId): Promise<void> {
    const name = this.#names.get(attemptId);
    if (this.#docker === null || name === undefined) return;
    await discard(this.#docker.getContainer(name));
    this.#names.delete(attemptId);
  }

  /** Kills and removes the container of any host's task. Throws unless it is certain to be deleted. */
  async destroy(task: Pick<TaskLaunch, "clusterId" | "attemptId">): Promise<void> {
    const docker = await this.#connectOrThrow();
    const removal = docker.getContainer(containerName(task)).remove({ force: true, v: true });
    await unlessAborted(AbortSignal.timeout(TRIAL_MILLIS), removal).catch((error: unknown) => {
      if (httpStatus(error) !== 404) throw error;
    });
  }

  /** Likewise for every reused container of a node, because none is named after its element. */
  async destroyReused(nodeKey: string): Promise<void> {
    const docker = await this.#connectOrThrow();
    const removal = killWarmContainers(docker, `nl.node=${nodeKey}`);
    await unlessAborted(AbortSignal.timeout(TRIAL_MILLIS), removal);
  }

  get wasUsed(): boolean {
    return wasProbed(this.#host.directory);
  }

  async sweep(isKnown: (attemptId: AttemptId) => boolean): Promise<void> {
    const connected = await this.#connect();
    // After a reboot, the daemon's socket may not exist yet.
    if (!connected.ok && this.wasUsed) throw new Error(connected.error);
    if (!connected.ok) return;
    await sweepContainers(connected.value, this.#host, (labels) => {
      if ("nl.trial" in labels) return this.#trial !== null;
      const attemptId = (labels["nl.attempt"] ?? "") as AttemptId;
      return isKnown(attemptId) || attemptId === this.#probeAttempt || this.#warm.isOwn(labels);
    });
    await this.#warm.sweep();
  }

  /** Lets a probe and aborted starts finish, so that they leave no container, and removes the reused ones. */
  async close(): Promise<void> {
    const settled = async (): Promise<void> => {
      await Promise.allSettled([this.#trial, this.#jobTrial?.failure, this.#warm.close()]);
      await finishRemovals();
    };
    await unlessAborted(AbortSignal.timeout(CLOSE_MILLIS), settled()).catch(() => undefined);
  }

  async #prove(docker: Dockerode): Promise<Result<DaemonCapabilities, string>> {
    const isProven = this.#trial === null && this.#proof?.life.aborted === false;
    if (isProven && this.#proof !== null) return ok(this.#proof.capabilities);
    this.#trial ??= this.#runTrial(docker).finally(() => {
      this.#trial = null;
    });
    return this.#trial;
  }

  async #runTrial(docker: Dockerode): Promise<Result<DaemonCapabilities, string>> {
    const life = this.#watch.life(docker);
    this.#jobTrial = null;
    const best = await this.#tryBest(docker, life);
    if (best !== null) return ok(best);
    const signal = AbortSignal.timeout(TRIAL_MILLIS);
    const tried = await unlessAborted(signal, probeDaemon(docker, this.#host, signal));
    this.#proof = tried.ok ? { life, capabilities: tried.value } : null;
    return tried;
  }

  /** Most daemons support everything, which the probe job proves by itself. Null if it fails. */
  async #tryBest(docker: Dockerode, life: DaemonLife): Promise<DaemonCapabilities | null> {
    const signal = AbortSignal.timeout(TRIAL_MILLIS);
    const found = await findImage(docker, this.#defaultImage, signal);
    // An image's own user is given its files under a rootless daemon too, so it proves no IDs.
    if (found?.user) return null;
    const imageId = found?.id ?? null;
    const image = await probeImage(imageId, () => unlessAborted(signal, anyImage(docker)));
    const guess = { host: this.#host, imageId: image.id, users: this.#users, signal };
    const capabilities = await unlessAborted(signal, guessCapabilities(docker, guess));
    this.#proof = { life, capabilities };
    const probing = this.#probeWith("own init", image, signal);
    const outcome = await unlessAborted(signal, probing).catch(() => null);
    if (outcome?.kind !== "passed") {
      this.#proof = null;
      return null;
    }
    const validUntil = Number.POSITIVE_INFINITY;
    this.#jobTrial = { imageId, failure: Promise.resolve(""), validUntil };
    return capabilities;
  }

  async #tryImage(docker: Dockerode, imageId: string | null): Promise<string> {
    const known = this.#jobTrial;
    if (known?.imageId === imageId && performance.now() < known.validUntil) return known.failure;
    const signal = AbortSignal.timeout(TRIAL_MILLIS);
    const failure = unlessAborted(signal, this.#runProbeJob(docker, imageId, signal));
    const trial = { imageId, failure, validUntil: Number.POSITIVE_INFINITY };
    this.#jobTrial = trial;
    try {
      if ((await failure) !== "") trial.validUntil = performance.now() + FAILURE_VALID_MILLIS;
    } catch {
      trial.validUntil = 0;
    }
    return failure;
  }

  /** Returns why the job failed, or an empty string. Throws if the daemon did not respond. */
  async #runProbeJob(
    docker: Dockerode,
    imageId: string | null,
    signal: AbortSignal,
  ): Promise<string> {
    if (imageId === null && this.#unseenFiles() !== "") return UNSEEN_FILES;
    await this.#findIdMapping(docker, imageId, signal);
    // The image that `#tryBest` borrowed may have been the cause.
    const image = await probeImage(imageId, () => emptyImage(docker).catch(() => anyImage(docker)));
    const first = await this.#probeWith("own init", image, signal);
    const isDecided = first.kind === "passed" || first.kind === "interrupted";
    const outcome = isDecided ? first : await this.#probeWith("daemon's init", image, signal);
    if (outcome.kind === "interrupted") throw new Error(outcome.detail);
    // With neither a shell nor nl's program, only the start of a container with the mount is known.
    if (outcome.kind === "passed" || outcome.kind === "no-programs") return "";
    return this.#unseenFiles() || outcome.detail;
  }

  /** `#tryBest` assumes that a container's IDs are those of the node. */
  async #findIdMapping(
    docker: Dockerode,
    imageId: string | null,
    signal: AbortSignal,
  ): Promise<void> {
    const proof = this.#proof;
    if (proof === null) return;
    const { log } = proof.capabilities;
    const labels = trialLabels(this.#host);
    const mapping = await findIdMapping({ docker, labels, log, imageId, signal });
    if (this.#proof?.life !== proof.life) return;
    this.#proof = { ...this.#proof, capabilities: { ...this.#proof.capabilities, ...mapping } };
  }

  /** Jobs get the init that was tried last. nl's is a mount, which a runtime may not execute. */
  async #probeWith(
    init: "own init" | "daemon's init",
    image: ProbeImage,
    signal: AbortSignal,
  ): Promise<ProbeOutcome> {
    const { directory } = this.#host;
    const initFile =
      init === "own init" && !this.avoidsMounts ? writeProgram("init", directory) : null;
    this.#proof &&= { ...this.#proof, capabilities: { ...this.#proof.capabilities, initFile } };
    const inShell = image.isDefault ? await this.#probeJob(signal, (launch) => launch) : null;
    if (inShell !== null && inShell.kind !== "no-programs") return inShell;
    return this.#probeJob(signal, (launch) => withProbeProgram(launch, image.id, directory));
  }

  #probeJob(signal: AbortSignal, adapt: (launch: TaskLaunch) => TaskLaunch): Promise<ProbeOutcome> {
    const start = (launch: TaskLaunch) => {
      this.#probeAttempt = launch.attemptId;
      const env = { [NODE_MARK]: nodeKeyOf(this.#host.directory) };
      return this.start({ ...adapt(launch), env }, { mayStart: () => true, signal });
    };
    // The node's registration does not wait for the removal. If that fails, a sweep repeats it.
    const remove = async (id: AttemptId): Promise<void> => {
      if (this.#probeAttempt === id) this.#probeAttempt = null;
      void this.remove(id).catch(() => undefined);
    };
    return runProbeJob({ hasMounts: true, start, remove }, this.#host.directory, signal);
  }

  lacks(): readonly Capability[] {
    return this.#proof?.capabilities.initFile === null ? ["init"] : [];
  }

  get avoidsMounts(): boolean {
    return this.#proof?.capabilities.hostsFile === null;
  }

  /** Empty unless the daemon rejected the mount of the hosts file, which SELinux rules out anyway. */
  #unseenFiles(): string {
    const capabilities = this.#proof?.capabilities;
    return capabilities?.hostsFile === null && !capabilities.hasSelinux ? UNSEEN_FILES : "";
  }

  /** Null if the task has not run and needs a container of its own. */
  async #startReused(
    launch: TaskLaunch,
    gate: StartGate,
    files: TaskFiles,
  ): Promise<Result<RunningTask, StartFailure> | null> {
    const capabilities = this.#proof?.capabilities;
    // The starter is a mount.
    if (!launch.array || capabilities === undefined || this.avoidsMounts) return null;
    if (this.#host.settings?.reusesContainers === false) return null;
    return this.#warm.start(launch, gate, (user) =>
      files.handOver(user, capabilities, gate.signal),
    );
  }

  async #prepareReuse(launch: TaskLaunch, signal: AbortSignal): Promise<Daemon> {
    const [docker, proof] = [this.#docker, this.#proof];
    if (docker === null || proof === null) throw new Error("Docker is being probed");
    const image = await this.#prepareImage(docker, launch, { signal });
    if (!image.ok) throw new Error(image.error.detail);
    const { capabilities } = proof;
    const plan = { hostKey: this.#host.hostKey, launch, image: image.value, capabilities };
    return { docker, life: this.#watch.life(docker), users: this.#users, plan };
  }

  /** Does not use a start slot: a pull is slow but puts little load on the daemon. */
  async #prepareImage(
    docker: Dockerode,
    launch: TaskLaunch,
    { signal, onProgress = ignore, onPull = ignore }: Omit<StartGate, "mayStart">,
  ): Promise<Result<ImageDefaults, StartFailure>> {
    const { spec, attemptId } = launch;
    const defaultImage = this.#defaultImage;
    const pulls = { failedPulls: this.#failedPulls, jobId: parseAttemptId(attemptId).jobId };
    try {
      const preparing = { ...pulls, defaultImage, signal, onProgress, onPull };
      const image = await prepareImage(docker, spec, preparing);
      // The probe job needs no defaults, and another container would delay the node's start.
      const isProbe = attemptId === this.#probeAttempt;
      if (!image.ok || isProbe || this.#proof?.capabilities.addsDefaults) return image;
      const labels = helperLabels(this.#host.hostKey, launch);
      return ok(await this.#defaults.of(docker, image.value, { labels, signal }));
    } catch (error) {
      return signal.aborted ? aborted() : err(startFailure(error, spec.image || defaultImage));
    }
  }

  async #startNow(
    { docker, gate, files }: Pick<Starting, "docker" | "gate" | "files">,
    launch: TaskLaunch,
    image: ImageDefaults,
  ): Promise<Result<RunningTask, StartFailure>> {
    if (gate.signal.aborted) return aborted();
    const name = containerName(launch);
    this.#names.set(launch.attemptId, name);
    const capabilities = this.#proof?.capabilities ?? dockerCapabilities(null);
    const plan = { hostKey: this.#host.hostKey, launch, image, capabilities };
    try {
      const [watch, users, exitDelay] = [this.#watch, this.#users, this.#exitDelay];
      const life = () => watch.life(docker);
      const started = await startContainer({ docker, gate, plan, files, users, life });
      if (!started.ok) return started;
      const { stopSignal = "TERM" } = image;
      const daemon = { docker, watch, exitDelay, wasDaemonDown: false };
      const task = containerTask({ ...started.value, ...daemon, launch, stopSignal });
      return ok({ ...started.value.feed(task), imageDigest: image.id });
    } catch (error) {
      // On a name conflict, the container was not created by this call.
      if (httpStatus(error) !== CONFLICT) await discardQuietly(docker.getContainer(name));
      if (gate.signal.aborted) return aborted();
      const failure = startFailure(error, image.name);
      const cause = launch.mounts.length > 0 ? this.#unseenFiles() : "";
      return err(cause === "" ? failure : { ...failure, detail: `${failure.detail} (${cause})` });
    }
  }

  async #connect(): Promise<Result<Dockerode, string>> {
    if (this.#docker !== null) return ok(this.#docker);
    const address = dockerAddress(process.env);
    if (!address.ok) return address;
    this.#docker = await connectDocker(address.value);
    return ok(this.#docker);
  }

  async #connectOrThrow(): Promise<Dockerode> {
    const connected = await this.#connect();
    if (!connected.ok) throw new Error(connected.error);
    return connected.value;
  }
}

const ignore = (): void => undefined;

const probeImage = async (
  defaultId: string | null,
  other: () => Promise<string>,
): Promise<ProbeImage> => ({ id: defaultId ?? (await other()), isDefault: defaultId !== null });

/** The task counts as exited once nl can read and delete its files. */
function returningFiles(task: RunningTask, files: TaskFiles): RunningTask {
  const exited = task.exited.then(async (exit) => {
    await files.takeBackForSure();
    return exit;
  });
  return { ...task, exited };
}

const unusable = (detail: string): DriverProbe => ({
  status: { name: "docker", usable: false, detail, limits: [] },
  runsUnnamed: false,
});
