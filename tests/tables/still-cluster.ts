import { setSystemTime, spyOn } from "bun:test";
import { Repository } from "../../cmd/apply/testing/repository.ts";
import * as connection from "../../cmd/connection/connect.ts";
import * as pipeline from "../../engine/api/pipeline/api.ts";
import { value } from "../../engine/api/testing/live-cluster.ts";
import type { Client } from "../../engine/client/client.ts";
import type { FakeTaskHost } from "../../engine/executor/testing/fake-task-host.ts";
import { assert } from "../../engine/lib/assert.ts";
import { err, ok } from "../../engine/lib/result.ts";
import type { Term, UnixMillis } from "../../engine/model/ids.ts";
import {
  type ArtifactChunk,
  type ArtifactRequest,
  isWithin,
} from "../../engine/platform/artifact-reader.ts";
import type { Applied, Replica } from "../../engine/replica/replica.ts";
import type { Role } from "../../engine/security/identity.ts";
import type { Command } from "../../engine/state/command.ts";
import type { ClusterState } from "../../engine/state/create-state.ts";
import { decodeState } from "../../engine/state/snapshot/state-loader.ts";
import { encodeState } from "../../engine/state/snapshot/state-walk.ts";
import { TestCluster } from "../../engine/state/testing/test-cluster.ts";

/** `POST /v1/jobs`, and its JSON body and further headers. */
export type RestCall = readonly [
  line: string,
  body?: object | undefined,
  headers?: object | undefined,
];

export const RESULT = "r.json";

export type User = {
  readonly client: Client;
  send(...call: RestCall): Promise<Response>;
  /** Throws unless the call succeeds. */
  json<T = { readonly id: string }>(...call: RestCall): Promise<T>;
};

/**
 * A node in this process. After `freeze`, it records the commands of users
 * instead of applying them, so every request of a test meets the same state.
 */
export class StillCluster {
  readonly repository: Repository;
  readonly #replica: Replica;
  readonly #requests: string[];
  readonly #commands: string[] = [];
  #admin: Client | null = null;

  private constructor(repository: Repository, replica: Replica, requests: string[]) {
    this.repository = repository;
    this.#replica = replica;
    this.#requests = requests;
  }

  static async start(): Promise<StillCluster> {
    const { createApi } = pipeline;
    const requests: string[] = [];
    using creating = spyOn(pipeline, "createApi").mockImplementation((deps) =>
      recording(createApi(deps), (request) => requests.push(textOf(request))),
    );
    const repository = await Repository.start();
    const replica = creating.mock.calls[0]?.[0].replica;
    assert(replica !== undefined, "a node has an API");
    repository.tasks.readArtifacts = readArtifacts as FakeTaskHost["readArtifacts"];
    repository.tasks.artifactSizes = async () => [2];
    return new StillCluster(repository, replica, requests);
  }

  /** Moves the clock to the start of the minute after next, and returns that time. */
  advance(): string {
    setSystemTime(new Date(Math.floor(Date.now() / 60_000 + 2) * 60_000));
    return new Date().toISOString().replace(".000", "");
  }

  async user(name: string, role: Role): Promise<User> {
    const client = await this.repository.client(name, role);
    const { token } = value(await client.createToken({ user: "", role: "", lifetimeMillis: 0 }));
    const { webAddress } = value(await client.getStatus());
    const send: User["send"] = (line, body, more) => {
      const [method = "", path = ""] = line.split(" ");
      const headers = { authorization: `Bearer ${token}`, ...more };
      return fetch(webAddress + path, {
        method,
        headers,
        body: body ? JSON.stringify(body) : null,
      });
    };
    const json = async <T>(...call: RestCall): Promise<T> => {
      const response = await send(...call);
      if (!response.ok) throw new Error(`${call[0]}: ${await response.text()}`);
      return (await response.json()) as T;
    };
    return { client, send, json };
  }

  async until(isReached: () => Promise<boolean>): Promise<void> {
    while (!(await isReached())) await Bun.sleep(50);
  }

  /** With `isApplied`, a copy of the state applies each command, so that its rejection is reported. */
  freeze({ isApplied = false } = {}): void {
    const saved = encodeState(this.#replica.view as ClusterState);
    const propose = this.#replica.propose.bind(this.#replica);
    this.#replica.propose = (proposal, done) => {
      const { principal, body } = proposal;
      // The node lists a certificate when it is first used.
      const isOfNode = !principal.startsWith("user/") || body.kind === "add-credential";
      if (isOfNode) return propose(proposal, done);
      this.#commands.push(textOf(body));
      const change = isApplied ? applyToCopy(saved, proposal) : null;
      const isRejected = change?.outcomes.some(({ kind }) => kind === "refused");
      // Clients do not retry this failure.
      const answer = change && isRejected ? ok(change) : err({ kind: "too-large" } as const);
      queueMicrotask(() => done(answer));
    };
  }

  /** Runs `work`, and adds the requests that reached the API and the commands that they proposed. */
  async observe<T>(work: () => Promise<T>) {
    this.#requests.length = 0;
    this.#commands.length = 0;
    const result = await work();
    const [requests, commands] = [this.#requests, this.#commands].map((all) =>
      all.toSorted().join(),
    );
    return { result, requests, commands };
  }

  /** Runs a command line as an administrator. Returns all that it prints, with its exit code. */
  async nl(line: string) {
    // A connection for each command line would take most of a test's time.
    this.#admin ??= await this.repository.client("admin", "admin");
    const client = new Proxy(this.#admin, { get: withoutClose });
    using _ = spyOn(connection, "openClient").mockResolvedValue(client);
    const written: Uint8Array[] = [];
    const write = async (bytes: Uint8Array) => void written.push(bytes);
    const world = { columns: 200, target: () => ({ write, truncate: () => false }) };
    const { code, out, err } = await this.repository.nl(line.split(" "), world);
    return { code, text: out + Buffer.concat(written) + err };
  }

  async stop(): Promise<void> {
    setSystemTime();
    await this.repository.stop();
  }
}

function applyToCopy(
  saved: Uint8Array,
  { body, principal }: Pick<Command, "body" | "principal">,
): Applied {
  const copy = new TestCluster({ state: value(decodeState(saved)) });
  copy.now = Date.now() as UnixMillis;
  return { ...copy.change(body, { principal }), index: copy.state.appliedIndex, term: 1 as Term };
}

function recording(api: pipeline.Api, record: (request: unknown) => void): pipeline.Api {
  const recorded = <T>(request: unknown, answer: T): T => {
    record(request);
    return answer;
  };
  return {
    ...api,
    call: (path, caller, request) => {
      if (caller.principal.kind === "user" || path.endsWith("Invitation"))
        record({ path, request });
      return api.call(path, caller, request);
    },
    readOutput: (caller, request) => recorded(request, api.readOutput(caller, request)),
    readArtifacts: (caller, request) => recorded(request, api.readArtifacts(caller, request)),
    saveSnapshot: (caller, request) => recorded(request, api.saveSnapshot(caller, request)),
    watch: (caller, request, sink) => recorded(request, api.watch(caller, request, sink)),
  };
}

/** The result that every task has. */
async function* readArtifacts({ path, list }: ArtifactRequest): AsyncGenerator<ArtifactChunk> {
  const file = { path: RESULT, sizeBytes: 2, executable: false, offset: 0 };
  if (isWithin(RESULT, path)) yield { ...file, data: Buffer.from(list ? "" : "42") };
}

function withoutClose(client: Client, key: keyof Client): unknown {
  const member: unknown = key === "close" ? () => {} : client[key];
  return typeof member === "function" ? member.bind(client) : member;
}

const textOf = (message: unknown): string => JSON.stringify(message, bytesAsText);

function bytesAsText(this: Record<string, unknown>, key: string, json: unknown): unknown {
  const field = this[key];
  return field instanceof Uint8Array ? Buffer.from(field).toString("latin1") : json;
}
