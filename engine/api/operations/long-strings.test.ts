import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ReadArtifactsRequest, ReadOutputRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { WatchRequest } from "../../../proto/gen/nl/v1/watch.ts";
import { isSuperlinear } from "../../../tests/support/cost-growth.ts";
import { runsTier } from "../../../tests/support/tier.ts";
import { ok } from "../../lib/result.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import { createAuthority } from "../../security/certificates/certificates.ts";
import { Vault } from "../../security/secrets/vault.ts";
import { Access } from "../../security/tokens/access.ts";
import { START } from "../../state/testing/test-cluster.ts";
import type { Route } from "../http/route.ts";
import type { WebDeps } from "../http/web-deps.ts";
import { type Api, createApi } from "../pipeline/api.ts";
import { FakeNode } from "../testing/fake-node.ts";
import {
  type Filled,
  filledMessages,
  filledRoutes,
  type HttpParts,
  KNOWN,
  validMessage,
} from "../testing/filled-requests.ts";
import { value } from "../testing/live-cluster.ts";
import { requestMessages } from "../testing/request-fields.ts";
import { BATCH_BYTES } from "./declare.ts";
import { DECLARED_POLICIES, METHODS, ROUTES } from "./registry.ts";

/** The requests come from the proto files and the routes, so a new operation needs no row here. */

/** Fits into the smallest REST body. */
const LENGTH = 14_400;
const UNITS = [" "];
if (runsTier("ci")) UNITS.push("1");
if (runsTier("release")) UNITS.push("/", ",", "-");

/** Many requests embed the fields of a job, and all read them with the same code. */
const EMBEDDED = /^\..*\.spec\.|\.(?:jobs\.a|finally\.a|defaults)\./;
const EMBEDDED_UNITS = runsTier("release") ? [" ", "1", "/"] : [];

/** The last character makes a pattern fail after it has matched the run. */
const textOf = (unit: string, length: number): string => `1${unit.repeat(length / unit.length)}x`;

const directory = mkdtempSync(join(tmpdir(), "nl-strings-"));
afterAll(() => rmSync(directory, { recursive: true }));

const MESSAGES = requestMessages();
const authorities = [value(await createAuthority({ clusterId: "test", now: START }))];
const pathOf = (operation: string): string => `/nl.v1.${operation.replace(".", "/")}`;

/** These pass their strings on to an operation that is checked. */
const RELAYS = ["Forward.Call", "Jobs.SubmitStream"];

/** A server in virtual time, without a network, that has one object of each kind. */
class Server {
  readonly #node = new FakeNode({ directory });
  readonly #api: Api;
  readonly #access: Access;

  constructor() {
    const { context, peerId } = this.#node;
    this.#node.register({ nodeId: context.nodeId, peerId }, FEATURE_LEVEL);
    this.#node.apply({ kind: "raise-feature-level", featureLevel: FEATURE_LEVEL });
    const load = async () => ok(authorities);
    const access = new Access({ clock: context.platform.clock, authorities: load });
    this.#access = access;
    this.#api = createApi({ ...context, access, vault: new Vault(load) });
    this.#api.start();
  }

  static async start(): Promise<Server> {
    const server = new Server();
    for (const operation of [
      ...["Schedules.PutSchedule", "Schedules.RunSchedule", "Flows.SubmitFlow"],
      ...["Templates.PutTemplate", "Secrets.SetSecret"],
    ]) {
      const request = validMessage(MESSAGES.get(operation) ?? []);
      expect(await server.call(operation, request)).toMatchObject({ ok: true });
    }
    server.#node.apply({ kind: "cancel-job", jobId: KNOWN as JobId });
    return server;
  }

  call(operation: string, request: Buffer): Promise<unknown> {
    return this.#node.settle(this.#dispatch(operation, request));
  }

  async fetch(route: Route, parts: HttpParts): Promise<void> {
    const { id = KNOWN, path = "a", query, ...init } = parts;
    const url = `http://localhost/?${new URLSearchParams(query)}`;
    const request = new Request(url, { method: route.verb, ...init });
    const { caller, context } = this.#node;
    // Only the pages and the authentication need the other dependencies.
    const deps: Partial<WebDeps> = {
      api: this.#api,
      access: this.#access,
      platform: context.platform,
    };
    const call = { deps: deps as WebDeps, caller, id, path, request, lastsLong: () => {} };
    const response = await this.#node.settle(route.handle(call));
    await response.body?.cancel();
  }

  async #dispatch(operation: string, request: Buffer): Promise<unknown> {
    const [api, { context, caller: user }] = [this.#api, this.#node];
    const principal = { kind: "node", nodeId: context.nodeId } as const;
    const caller = DECLARED_POLICIES[operation]?.roles.admin ? user : { ...user, principal };
    switch (operation) {
      case "Jobs.ReadOutput":
        return Array.fromAsync(api.readOutput(caller, ReadOutputRequest.decode(request)));
      case "Worker.ReadLocalOutput":
        return Array.fromAsync(api.readLocalOutput(caller, ReadOutputRequest.decode(request)));
      case "Jobs.ReadArtifacts":
        return Array.fromAsync(api.readArtifacts(caller, ReadArtifactsRequest.decode(request)));
      case "Worker.ReadLocalArtifacts":
        return Array.fromAsync(
          api.readLocalArtifacts(caller, ReadArtifactsRequest.decode(request)),
        );
      case "Watch.Watch": {
        const sink = { send: () => true, end: () => {} };
        const session = await api.watch(caller, WatchRequest.decode(request), sink);
        return session.ok && session.value.close();
      }
      default:
        if (!METHODS.has(pathOf(operation))) throw new Error(`add the stream ${operation} here`);
        return api.call(pathOf(operation), caller, request);
    }
  }
}

async function superlinearFields<T>(
  fields: readonly Filled<T>[],
  send: (request: T) => Promise<unknown>,
): Promise<readonly string[]> {
  const found: string[] = [];
  for (const { path, fill } of fields) {
    for (const unit of EMBEDDED.test(path) ? EMBEDDED_UNITS : UNITS) {
      const work = (length: number) => send.bind(null, fill(textOf(unit, length)));
      if (await isSuperlinear(work, LENGTH)) found.push(`${path} with ${JSON.stringify(unit)}`);
    }
  }
  return found;
}

const operations = Object.entries(DECLARED_POLICIES)
  .filter(([name, { runsOn }]) => runsOn !== "task-host" && !RELAYS.includes(name))
  .map(([name]) => [name, filledMessages(MESSAGES.get(name) ?? [])] as const)
  .filter(([, fields]) => fields.length > 0);

const routes = ROUTES.map(
  (route) => [`${route.verb} ${route.path}`, route, filledRoutes(route)] as const,
).filter(([, , fields]) => fields.length > 0);

test.each(operations)(
  "the cost of %s grows no faster than any of its strings",
  async (name, fields) => {
    const server = await Server.start();

    expect(await superlinearFields(fields, (request) => server.call(name, request))).toEqual([]);
  },
);

test.each(routes)(
  "the cost of %s grows no faster than any of its strings",
  async (_, route, fields) => {
    const server = await Server.start();

    expect(await superlinearFields(fields, (parts) => server.fetch(route, parts))).toEqual([]);
  },
);

test("no unary operation reads a string that exceeds its limit", async () => {
  const server = await Server.start();
  for (const [name, [field]] of operations) {
    const limitBytes = METHODS.get(pathOf(name))?.limitBytes;
    if (limitBytes === undefined || field === undefined) continue;

    const response = await server.call(name, field.fill(" ".repeat(limitBytes)));

    expect(limitBytes).toBeLessThanOrEqual(BATCH_BYTES);
    expect([name, response]).toMatchObject([name, { error: { code: "too_large" } }]);
  }
});

test("the check reaches nested fields, maps and the fields of documents", () => {
  const paths = [
    ...operations.flatMap(([name, fields]) => fields.map(({ path }) => `${name} ${path}`)),
    ...routes.flatMap(([name, , fields]) => fields.map(({ path }) => `${name} ${path}`)),
  ];

  expect(paths).toContain("Schedules.PutSchedule .schedule.jobs.spec.env.key");
  expect(paths).toContain("post /v1/flows .jobs.a.timeout");
  expect(paths).toContain("get /v1/jobs/{id} ?step");
});
