import { Readable } from "node:stream";
import type Dockerode from "dockerode";
import { err, ok, type Result } from "../../../lib/result.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import type { StartFailure } from "../task-driver.ts";
import { unlessAborted } from "../unless-aborted.ts";
import type { ImageDefaults } from "./container.ts";
import type { FailedPulls } from "./failed-pulls.ts";
import { errorText, httpStatus, isNotFound, missingImage } from "./failure.ts";
import { defaultsOf } from "./image-defaults.ts";
import { type Login, registryLogin, registryOf } from "./login.ts";
import { PullProgress } from "./progress.ts";

type Preparing = {
  /** The image for jobs that do not specify one. */
  readonly defaultImage: string;
  readonly jobId: string;
  readonly failedPulls: FailedPulls;
  readonly signal: AbortSignal;
  readonly onProgress: (detail: string) => void;
  readonly onPull: () => void;
};

const EMPTY_IMAGE = "nl-trial:empty";
/** A tar end-of-archive marker. */
const EMPTY_TAR = Buffer.alloc(1024);

/** The name of an image without files. It is created if the daemon lacks it. */
export async function emptyImage(docker: Dockerode): Promise<string> {
  if ((await findImage(docker, EMPTY_IMAGE, new AbortController().signal)) === null) {
    // Podman 4.3 ignores a separate tag.
    const answer = await docker.importImage(Readable.from([EMPTY_TAR]), { repo: EMPTY_IMAGE });
    for await (const _ of answer);
  }
  return EMPTY_IMAGE;
}

/** Finds a job's image, pulling it if the spec allows that. The default image is never pulled. */
export async function prepareImage(
  docker: Dockerode,
  spec: JobSpec,
  preparing: Preparing,
): Promise<Result<ImageDefaults, StartFailure>> {
  const image = spec.image || preparing.defaultImage;
  const mayPull = spec.image !== "" && spec.pull !== "never";
  if (!mayPull || spec.pull === "missing") {
    const found = await findImage(docker, image, preparing.signal);
    if (found !== null) return ok(found);
    if (!mayPull) return err({ kind: "no-image", detail: missingImage(image) });
  }
  return pullImage(docker, image, preparing);
}

async function pullImage(
  docker: Dockerode,
  image: string,
  preparing: Preparing,
): Promise<Result<ImageDefaults, StartFailure>> {
  preparing.onPull();
  preparing.onProgress(`pulling ${image}`);
  // A public image needs no credentials, so failing to get them matters only if the pull fails.
  const login = await registryLogin(registryOf(image), process.env);
  const source = { image, login: login.ok ? login.value : undefined };
  const error = await preparing.failedPulls.run(JSON.stringify(source), preparing.jobId, () =>
    pull(docker, source, preparing),
  );
  const pulled = error === null ? await findImage(docker, image, preparing.signal) : null;
  if (pulled !== null) return ok(pulled);
  const remedy = login.ok ? loginAdvice(image) : login.error;
  return err({
    kind: "no-image",
    detail: `cannot pull image ${image} (${error?.trim() ?? ""}): ${remedy}`,
  });
}

/** Returns null if the image is not present. Its defaults may be missing: see `AppliedDefaults`. */
export async function findImage(
  docker: Dockerode,
  image: string,
  signal: AbortSignal,
): Promise<ImageDefaults | null> {
  try {
    const { Id: id, Config: config } = await unlessAborted(
      signal,
      docker.getImage(image).inspect(),
    );
    return defaultsOf({ name: image, id }, config ?? {});
  } catch (error) {
    if (isNotFound(error)) return null;
    throw error;
  }
}

/** Returns null on success, or else the error from the daemon or the registry. */
async function pull(
  docker: Dockerode,
  { image, login }: { readonly image: string; readonly login: Login | undefined },
  { signal: abortSignal, onProgress }: Preparing,
): Promise<string | null> {
  const progress = new PullProgress((startProgress) =>
    onProgress(`pulling ${image} ${startProgress}`),
  );
  try {
    const stream = await docker.createImage(login, { ...pullSource(image), abortSignal });
    for await (const chunk of stream) progress.take(Buffer.from(chunk));
    return progress.error;
  } catch (error) {
    if (httpStatus(error) === null) throw error;
    return errorText(error);
  }
}

/** A name without a tag would pull all tags. */
function pullSource(image: string): { readonly fromImage: string; readonly tag?: string } {
  const isExact = image.includes("@") || image.lastIndexOf(":") > image.lastIndexOf("/");
  return isExact ? { fromImage: image } : { fromImage: image, tag: "latest" };
}

const loginAdvice = (image: string): string =>
  "check its name and that the node can reach its registry; if it is private, run " +
  `\`docker login ${registryOf(image)}\` on that node as the user that runs nl`;
