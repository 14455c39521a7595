import type Dockerode from "dockerode";
import type { DockerAddress } from "./address.ts";

/** Loads dockerode lazily, which saves 40 ms and 12 MB on machines without Docker. */
export async function connectDocker(address: DockerAddress): Promise<Dockerode> {
  const { default: Docker } = await import("dockerode");
  // dockerode would prefer the environment to its options.
  const { DOCKER_HOST: host } = process.env;
  Reflect.deleteProperty(process.env, "DOCKER_HOST");
  // Use one connection per call. A daemon that is shutting down still responds on open
  // connections, and reports the containers that it stops as if they had exited by themselves.
  const docker = new Docker({ ...address, headers: { Connection: "close" } });
  if (host !== undefined) process.env["DOCKER_HOST"] = host;
  return docker;
}
