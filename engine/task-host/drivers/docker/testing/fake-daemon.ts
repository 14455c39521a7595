import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import type { AttemptId } from "../../../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../../../model/job-fields/spec-defaults.ts";
import { EMPTY_SANDBOX, type TaskLaunch } from "../../task-driver.ts";
import { dockerCapabilities } from "../capabilities.ts";
import { containerOptions } from "../container.ts";

export type Answers = Readonly<Record<string, object | ((response: ServerResponse) => void)>>;

/** A scripted Docker daemon, which `DOCKER_HOST` names until it is closed. */
export class FakeDaemon {
  readonly directory = mkdtempSync(join(tmpdir(), "nl-docker-"));
  /** The request lines, which a daemon or a proxy may log. */
  readonly requested: string[] = [];
  /** The state of the next container. */
  readonly wanted = Promise.withResolvers<unknown>();
  readonly #hostBefore = process.env["DOCKER_HOST"];
  readonly #server = createServer((request, response) => this.#respond(request, response));
  /** The paths that the daemon responds to. It hangs on all others. */
  answers: Answers = {};

  static async start(): Promise<FakeDaemon> {
    const daemon = new FakeDaemon();
    const socket = join(daemon.directory, "docker.sock");
    await new Promise<void>((resolve) => daemon.#server.listen(socket, resolve));
    process.env["DOCKER_HOST"] = `unix://${socket}`;
    return daemon;
  }

  close(): void {
    if (this.#hostBefore === undefined) Reflect.deleteProperty(process.env, "DOCKER_HOST");
    else process.env["DOCKER_HOST"] = this.#hostBefore;
    this.#server.closeAllConnections();
    this.#server.close();
    rmSync(this.directory, { recursive: true });
  }

  #respond(request: IncomingMessage, response: ServerResponse): void {
    this.requested.push(`${request.method} ${request.url}`);
    const path = request.url?.split("?")[0] ?? "";
    const isForDefaults = request.url?.includes("name=nl-defaults-");
    if (path === "/containers/create" && !isForDefaults)
      void json(request).then(this.wanted.resolve);
    const answer = isForDefaults ? { Id: "defaults" } : (this.answers[path] ?? found[path]);
    if (typeof answer === "function") answer(response);
    else if (answer !== undefined) response.end(JSON.stringify(answer));
  }
}

export const spec = { ...SPEC_DEFAULTS, name: "", command: ["x"], image: "", env: {}, labels: {} };
export const LAUNCH: TaskLaunch = {
  attemptId: "testtesttest.1" as AttemptId,
  fence: 1,
  clusterId: "c",
  directory: "",
  env: {},
  spec,
  onOutput: () => undefined,
  ...EMPTY_SANDBOX,
};
/** An image without any named user. */
const found: Answers = {
  "/images/alpine:latest/json": { Id: "sha256:1", Config: {} },
  "/containers/defaults/json": { Config: {} },
  "/containers/defaults": {},
  "/events": (response) => response.flushHeaders(),
  "/containers/one/archive": (response) => response.writeHead(404).end("{}"),
};
export const created = { "/containers/create": { Id: "one" } };
const ofImage = { name: "alpine", id: "sha256:1", user: "", workdir: "", env: [] };
const capabilities = dockerCapabilities(null);
export const { User, HostConfig } = containerOptions({
  hostKey: "test",
  launch: LAUNCH,
  image: ofImage,
  capabilities,
});
export const inspected = { "/containers/one/json": { Config: { User }, HostConfig } };
