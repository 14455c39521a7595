import { Metadata, type Server, type ServiceDefinition } from "@grpc/grpc-js";
import { Hono } from "hono";
import { MasterServiceService } from "../../../../proto/gen/compat/conductor.ts";
import * as nomad from "../../../../proto/gen/compat/nomad_lite.ts";
import * as cluster from "../../../../proto/gen/nl/v1/cluster.ts";
import * as jobs from "../../../../proto/gen/nl/v1/jobs.ts";
import * as nodes from "../../../../proto/gen/nl/v1/nodes.ts";
import { TemplatesService } from "../../../../proto/gen/nl/v1/templates.ts";
import { plainSpec } from "../../../documents/jobs/plain-spec.ts";
import { err, ok } from "../../../lib/result.ts";
import { type ErrorCode, nlError } from "../../../model/error-code.ts";
import { TYPE_LABEL } from "../../../model/jobs/template-labels.ts";
import type { CompatSettings } from "../../../model/node/node-config.ts";
import { specToMessage } from "../../../model/wire/spec-message.ts";
import { job } from "../../../state/testing/test-cluster.ts";
import type { WebDeps } from "../../http/web-deps.ts";
import type { Caller } from "../../pipeline/caller.ts";
import { plainCaller, registerCompat } from "../grpc.ts";
import { type Bound, serveCompat } from "../rest.ts";
import type { CompatOptions } from "../translated.ts";

/** By the name of a native call: a part of its response, or the code of its error.
 * With `reject`, the caller is denied. With `readOutput`, each job has printed `out`. */
export type Answers = Readonly<Record<string, object | ErrorCode>>;

type Handler = (
  call: object,
  done: (error: { details: string } | null, bytes: Buffer) => void,
) => void;

export const ID = job(1);
export const SPEC = { ...specToMessage(plainSpec(["true"])), labels: { [TYPE_LABEL]: "t" } };

/** With the defaults of each field, which the encoders need. */
export const jobWith = (fields: jobs.DeepPartial<jobs.Job>) =>
  jobs.Job.create({ id: ID, spec: SPEC, ...fields });

export const nodeWith = (number: number, fields: nodes.DeepPartial<nodes.Node> = {}) =>
  nodes.Node.create({
    id: `n${number}`,
    peerId: number,
    rpcAddress: `host${number}`,
    status: "ready",
    roles: ["server", "worker"],
    liveness: "alive",
    eligibility: "ready",
    ...fields,
  });

const NATIVE: ServiceDefinition = {
  ...cluster.ClusterService,
  ...jobs.JobsService,
  ...nodes.NodesService,
  ...TemplatesService,
};
const FOREIGN: Readonly<Record<string, ServiceDefinition>> = {
  conductor: MasterServiceService,
  "nomad-lite": nomad.SchedulerServiceService,
};

const DEFAULTS: Answers = {
  getStatus: { nodeId: "n1", leaderId: "n1", role: "leader" },
  listNodes: { nodes: [nodeWith(1, { eligibility: "drained" })] },
  getJob: { job: jobWith({ state: "failed" }) },
  renderTemplate: { spec: SPEC },
};

const blank = (decode: (bytes: Buffer) => object): object => decode(Buffer.alloc(0));

/** The node n1 with both compatible APIs, on a native API that gives these answers. */
export class CompatNode {
  /** The native calls so far. */
  readonly calls: { readonly name: string; readonly request: object; readonly caller: Caller }[] =
    [];
  /** The position of a native call that fails. */
  failsAt = -1;
  readonly #handlers = new Map<string, Handler>();
  readonly #app = new Hono<Bound>();
  readonly #answers: Answers;
  #millis = 0;

  constructor(answers: Answers = {}, given: Partial<CompatSettings> = {}) {
    this.#answers = { ...DEFAULTS, ...answers };
    const clients = ["nomad-lite", "conductor"] as const;
    const settings: CompatSettings = { clients, plainPort: 1, role: "operator", ...given };
    const after = (millis: number, run: () => void): void => {
      // A hundred times as fast, so that a wait ends after a few polls.
      this.#millis += millis * 100;
      run();
    };
    const clock = { now: () => 9, monotonicMillis: () => this.#millis };
    const platform = { clock, random: { below: () => 0 }, timers: { after } };
    const reject = async () => ("reject" in answers ? nlError("forbidden", "denied") : null);
    const chunk = { stream: 1, offset: 0, skippedBytes: 0, data: Buffer.from("out") };
    const readOutput = () => ("readOutput" in answers ? [ok(chunk)] : []);
    const deps = {
      ...platform,
      platform,
      nodeId: "n1",
      clusterId: "c1",
      api: { call: this.#call, reject, readOutput },
      access: { verify },
      metrics: { onIdentified: () => {} },
      defaultPrincipal: plainCaller(settings),
      onDenied: () => {},
      onBug: (bug: unknown) => {
        throw bug;
      },
    };
    const addService = (rpcs: ServiceDefinition, handlers: Record<string, Handler>): void => {
      for (const [name, { path }] of Object.entries(rpcs))
        this.#handlers.set(path, handlers[name] as Handler);
    };
    registerCompat({ addService } as unknown as Server, settings, deps as unknown as CompatOptions);
    serveCompat(this.#app, deps as unknown as WebDeps, settings);
  }

  /**
   * Calls `conductor listJobs` or `GET /api/jobs`. Returns the response, or its `error`. Each field of
   * `headers` is also metadata. With the header `forwarded`, a request comes from another machine.
   */
  async send(
    line: string,
    request: object = {},
    headers: Record<string, string> = {},
  ): Promise<unknown> {
    const [first = "", name = ""] = line.split(" ");
    const rpc = FOREIGN[first]?.[name];
    if (rpc === undefined) return this.#fetch(line, request, headers);
    const handler = this.#handlers.get(rpc.path);
    if (handler === undefined) return { status: 404 };
    const metadata = new Metadata();
    for (const [key, text] of Object.entries(headers)) metadata.set(key, text);
    const bytes = Buffer.isBuffer(request)
      ? request
      : rpc.requestSerialize({ ...blank(rpc.requestDeserialize), ...request });
    const call = { metadata, request: bytes, getDeadline: () => Infinity, getPath: () => rpc.path };
    return new Promise((resolve) =>
      handler(call, (error, response) =>
        resolve(error ? { error: error.details } : rpc.responseDeserialize(response)),
      ),
    );
  }

  /** The requests of a native call. */
  requestsOf(name: string): readonly object[] {
    return this.calls.filter((call) => call.name === name).map(({ request }) => request);
  }

  async #fetch(line: string, request: object, headers: Record<string, string>): Promise<unknown> {
    const [method = "", path = ""] = line.split(" ");
    const body = method === "POST" ? JSON.stringify(request) : null;
    const arrival = { onLoopback: !("forwarded" in headers), identified: () => {} };
    const response = await this.#app.request(path, { method, body, headers }, arrival);
    const { status } = response;
    if (response.headers.get("content-type")?.includes("json") !== true) return { status };
    const json = Object(await response.json());
    return response.ok ? json : { status, error: json.detail ?? json.error };
  }

  readonly #call = async (path: string, caller: Caller, bytes: Buffer) => {
    const [name = "", rpc] = Object.entries(NATIVE).find(([, one]) => one.path === path) ?? [];
    const answer = this.calls.length === this.failsAt ? "no_leader" : this.#answers[name];
    this.calls.push({ name, request: rpc?.requestDeserialize(bytes), caller });
    if (typeof answer === "string") return err(nlError(answer, `${name} failed`));
    return ok(rpc?.responseSerialize({ ...blank(rpc.responseDeserialize), ...answer }));
  };
}

async function verify(token: string) {
  if (token !== "valid") return err(nlError("unauthenticated", "invalid token"));
  return ok({ user: { kind: "user", name: "ann", role: "viewer" }, credential: null });
}
