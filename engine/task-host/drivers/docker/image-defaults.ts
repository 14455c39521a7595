import type Dockerode from "dockerode";
import { unlessAborted } from "../unless-aborted.ts";
import type { ImageDefaults } from "./container.ts";
import { createContainer, discardQuietly } from "./create.ts";
import { httpStatus, isNotFound } from "./failure.ts";
import { beforeStart, despitePruning } from "./pruned.ts";

/** The fields that the configurations of an image and of a container have in common. */
type Config = {
  readonly User?: string | undefined;
  readonly WorkingDir?: string | undefined;
  readonly Env?: readonly string[] | null | undefined;
  readonly Entrypoint?: string | readonly string[] | null | undefined;
  readonly Cmd?: readonly string[] | null | undefined;
  readonly Volumes?: object | null | undefined;
  readonly Healthcheck?: Dockerode.HealthConfig | undefined;
  readonly StopSignal?: string | undefined;
};

type Image = Pick<ImageDefaults, "name" | "id">;

/** With the labels of a helper, a sweep removes the container if this host dies. */
type Reading = { readonly labels: Record<string, string>; readonly signal: AbortSignal };

const IMAGES_MAX = 64;

export const defaultsOf = ({ name, id }: Image, config: Config = {}): ImageDefaults => ({
  name,
  id,
  user: config.User ?? "",
  workdir: config.WorkingDir ?? "",
  env: config.Env ?? [],
  entrypoint: [config.Entrypoint ?? []].flat(),
  command: config.Cmd ?? [],
  hasVolumes: Object.keys(config.Volumes ?? {}).length > 0,
  hasHealthCheck: (config.Healthcheck?.Test?.[0] ?? "NONE") !== "NONE",
  stopSignal: stopSignalOf(config),
});

/** A name without `SIG`, or a number, as both `kill` and the daemon accept it. */
export function stopSignalOf({ StopSignal: signal = "" }: Config): string {
  const name = signal.toUpperCase().replace(/^SIG/, "");
  return name === "" || name === "15" ? "TERM" : name;
}

/**
 * Reads an image's defaults from a container that never starts, once for each image ID. With the
 * containerd image store, Docker 28 describes some images with an empty configuration, although
 * their containers get the real one (moby/moby issue 51566).
 */
export class AppliedDefaults {
  readonly #known = new Map<string, Config>();

  async of(docker: Dockerode, image: Image, reading: Reading): Promise<ImageDefaults> {
    const config =
      this.#known.get(image.id) ??
      (await despitePruning(reading.signal, () => readConfig(docker, image.id, reading)));
    this.#known.delete(image.id);
    const [oldest] = this.#known.keys();
    if (this.#known.size >= IMAGES_MAX && oldest !== undefined) this.#known.delete(oldest);
    this.#known.set(image.id, config);
    return defaultsOf(image, config);
  }
}

async function readConfig(
  docker: Dockerode,
  imageId: string,
  { labels, signal }: Reading,
): Promise<Config> {
  const name = `nl-defaults-${crypto.randomUUID()}`;
  const bare = { name, Image: imageId, Labels: labels, HostConfig: { NetworkMode: "none" } };
  let hasCommand = true;
  const container = await createContainer(docker, bare, signal).catch((error: unknown) => {
    if (httpStatus(error) === null || isNotFound(error)) throw error;
    // The daemon rejects a container without a command. Any other cause recurs.
    hasCommand = false;
    return createContainer(docker, { ...bare, Cmd: ["none"] }, signal);
  });
  try {
    const inspecting = unlessAborted(signal, container.inspect());
    const { Config: config } = await beforeStart(container, inspecting, signal);
    return hasCommand ? config : { ...config, Cmd: [] };
  } finally {
    await discardQuietly(container);
  }
}
