import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { Client, credentials, type ServiceError } from "@grpc/grpc-js";
import { AccessService, RevokeCredentialRequest } from "../../../proto/gen/nl/v1/access.ts";
import { CallsService } from "../../../proto/gen/nl/v1/calls.ts";
import { ClusterService, TransferLeaderRequest } from "../../../proto/gen/nl/v1/cluster.ts";
import { DiagnosisService } from "../../../proto/gen/nl/v1/diagnosis.ts";
import { FlowsService, RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { ForwardService } from "../../../proto/gen/nl/v1/forward.ts";
import { HistoryService } from "../../../proto/gen/nl/v1/history.ts";
import { Failure, GetJobRequest, JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { NotificationsService } from "../../../proto/gen/nl/v1/notifications.ts";
import { ProgramsService } from "../../../proto/gen/nl/v1/programs.ts";
import {
  BackfillScheduleRequest,
  CancelWaitingRunRequest,
  PutScheduleRequest,
  RemoveScheduleRequest,
  RunScheduleRequest,
  SchedulesService,
  SetScheduleTimesRequest,
} from "../../../proto/gen/nl/v1/schedules.ts";
import {
  RemoveSecretRequest,
  SecretsService,
  SetSecretRequest,
} from "../../../proto/gen/nl/v1/secrets.ts";
import { SelectionService } from "../../../proto/gen/nl/v1/selection.ts";
import { SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import { SlurmService } from "../../../proto/gen/nl/v1/slurm.ts";
import { TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import { RotateAuthorityRequest, UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { WatchService } from "../../../proto/gen/nl/v1/watch.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { runsTier } from "../../../tests/support/tier.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { SCHEDULE_DEFAULTS, type ScheduleDefinition } from "../../schedules/model/schedule.ts";
import { scheduleToMessage } from "../../schedules/model/schedule-message.ts";
import {
  type Authority,
  createAuthority,
  issueClientCertificate,
  type KeyedCertificate,
} from "../../security/certificates/certificates.ts";
import { ROLES, type Role } from "../../security/identity.ts";
import { accessOf } from "../../security/roles.ts";
import { deriveTokenKeys, signToken } from "../../security/tokens/tokens.ts";
import type { Route } from "../http/route.ts";
import { ROUTES } from "../operations/registry.ts";
import { LiveCluster, newJobId, specOf, teamCertificate, value } from "../testing/live-cluster.ts";

/**
 * Calls every operation, as every role, on the caller's own and on other users' objects, over each
 * transport, and compares the result with the role table. The operations come from that table, so
 * a new row is tested automatically.
 */

const WORTHLESS = ["none", "revoked", "expired", "other-cluster"] as const;
/** The strongest role comes last, because an administrator takes over other users' objects. */
const USERS = [...WORTHLESS, ...ROLES.toReversed()] as const;
/**
 * Their "own" objects are the team's. Each member is an administrator in person. `unrecorded` has a
 * credential in the team's name that no member obtained.
 */
const AROUND_TEAM = [
  "unrecorded",
  "removed-member",
  "disabled-member",
  "non-member",
  "member",
] as const;
type Caller = (typeof USERS | typeof AROUND_TEAM)[number];
const TARGETS = ["own", "other"] as const;
type Target = (typeof TARGETS)[number];
type TokenUse = "api" | "session";

const DAY = 24 * 3_600_000;
const now = Date.now() as UnixMillis;
const longAgo = (now - 20 * 365 * DAY) as UnixMillis;

/** Every caller has this name, so that they all own the same objects. */
const ME = "mia";
const OTHER = "otto";
const TEAM = "team:data";
const OWNERS: [string, readonly Caller[]][] = runsTier("ci")
  ? [
      [ME, USERS],
      [TEAM, AROUND_TEAM],
    ]
  : [[ME, ["revoked", "viewer", "submitter"]]];
const HTTP_WAYS: ["rest" | "session", TokenUse][] = [["rest", "api"]];
if (runsTier("ci")) HTTP_WAYS.push(["session", "session"]);
const BACKFILL = { from: "2020-01-01", to: "2020-12-31", dryRun: true };

let cluster: LiveCluster;
let stranger: Authority;
let address: string;
const jobs: Record<Target, string> = { own: "", other: "" };
/** Operators remove `jobs`, so calls that are denied to them on other users' jobs name these. */
const longLived: Record<Target, string> = { own: "", other: "" };
const tokens: Record<Target, string> = { own: "", other: "" };
const channels: Client[] = [];

beforeAll(async () => {
  cluster = await LiveCluster.start(2);
  // A call to a follower is authorized there and on the leader.
  const follower = await cluster.follower();
  const admin = await cluster.client({ addresses: [follower.address] });
  address = value(await admin.getStatus()).webAddress;
  stranger = value(await createAuthority({ clusterId: "live-cluster", now }));
});
afterAll(async () => {
  for (const channel of channels) channel.close();
  await cluster.stop();
});

/** Recreates the objects for each transport, because administrators removed or took them over. */
async function keepThings(owner: string): Promise<void> {
  const root = await cluster.client({ user: "root" });
  for (const [target, user] of [["own", owner] as const, ["other", OTHER] as const]) {
    const client = await cluster.client(user === TEAM ? { leaf: await join("member") } : { user });
    for (const kind of [jobs, longLived]) {
      const jobId = newJobId();
      value(await client.submitJob({ jobId, spec: specOf("exit", "0") }));
      value(await client.waitJob(jobId, AbortSignal.timeout(50_000)));
      kind[target] = jobId;
    }
    const flow = {
      flowId: newJobId(),
      name: flowName(target),
      jobs: [{ name: "one", spec: specOf("exit", "0") }],
    };
    value(await client.submitFlow(flow));
    await root.removeSecret(target);
    value(await client.setSecret({ name: target, value: Buffer.from("x"), users: [] }));
    for (const name of [target, removed(target)]) {
      await root.removeSchedule(name);
      value(await client.putSchedule(scheduleOf(name), false));
    }
    const made = await client.createToken({ user: "", role: "viewer", lifetimeMillis: 0 });
    tokens[target] = value(made).tokenId;
  }
  await everywhere();
}

/** Operators would remove objects that later callers still need. */
const removed = (target: Target): string => `${target}-removed`;

/** A schedule with the same name would take precedence. */
const flowName = (target: Target): string => `${target}-flow`;

const scheduleOf = (name: string): ScheduleDefinition => ({
  name,
  ...SCHEDULE_DEFAULTS,
  jitterMillis: 0,
  project: "matrix",
  accept: "empty-sandbox",
  paused: null,
  when: { kind: "cron", cron: "@yearly" },
  jobs: [{ name, spec: specOf("exit", "0") }],
});

/** Whether the role table allows `caller` this operation on this object. */
function mayDo(caller: Caller, method: string, target: Target): boolean {
  if (caller === "member") return mayDo("submitter", method, target);
  if (caller === "non-member") return mayDo("submitter", method, "other");
  const role = ROLES.find((known) => known === caller);
  if (role === undefined) return false;
  const access = accessOf({ kind: "user", name: ME, role }, method);
  // These requests name no personal worker; personal-access.test.ts has those that do.
  if (/(JoinToken|RemoveMember|[dD]rainNode)$/.test(method)) return access === "all";
  // A list shows each caller their own objects, so nothing is denied.
  return access === "all" || (access === "own" && (target === "own" || method.includes("/List")));
}

/** Descriptions of the results that differ from the table; empty if all match. */
const wrong: string[] = [];
const callCounts = { grpc: 0, rest: 0, session: 0 };

function compare(
  way: keyof typeof callCounts,
  question: { readonly caller: Caller; readonly what: string; readonly target: Target },
  answer: { readonly may: boolean; readonly isRejected: boolean; readonly code: string },
): void {
  callCounts[way] += 1;
  if (answer.may !== answer.isRejected) return;
  const { caller, what, target } = question;
  wrong.push(`${way}: ${caller} ${what} (${target}): ${answer.code || "allowed"}`);
}

describe.each(OWNERS)("access to the work of %s matches the role table", (owner, callers) => {
  beforeAll(() => void Object.assign(callCounts, { grpc: 0, rest: 0, session: 0 }));

  test("over gRPC, by certificate", async () => {
    const services = [
      ...[AccessService, ClusterService, FlowsService, ForwardService, JobsService, NodesService],
      ...[SchedulesService, SecretsService, SharesService, TemplatesService, UpkeepService],
      ...[HistoryService, NotificationsService, ProgramsService, WatchService, WorkerService],
    ];
    const methods = [
      ...services,
      CallsService,
      DiagnosisService,
      SelectionService,
      SlurmService,
    ].flatMap((service) => Object.values<Rpc>({ ...service }));
    await keepThings(owner);
    for (const caller of callers) {
      const channel = openChannel(await certificateOf(caller));
      for (const target of TARGETS) {
        const answers = methods.map(async (rpc) => {
          const reported = await callBy(channel, rpc, requestFor(rpc.path, target));
          const question = { caller, what: rpc.path, target };
          const rejected =
            reported === "forbidden" || reported === "unauthenticated" || reported === "bare 14";
          compare("grpc", question, {
            may: mayDo(caller, rpc.path, target),
            isRejected: rejected,
            code: reported,
          });
        });
        await Promise.all(answers);
      }
    }
    expect(wrong).toEqual([]);
  });

  test.each(HTTP_WAYS)("over HTTP, by %s", async (way, use) => {
    await keepThings(owner);
    for (const caller of callers) {
      const headers = await headersOf(caller, use);
      for (const target of TARGETS) {
        const answers = ROUTES.map(async (route) => {
          const [path, init] = questionFor(route, target);
          // Without the admin role a token revokes only itself, not the others of its user.
          const whose = route.path === "/v1/credentials/revoke" ? "other" : target;
          const may = route.serves.every((method) => mayDo(caller, method, whose));
          let status = await statusOf(path, { ...init, headers });
          // A `no_leader` error says nothing about permissions, so retry.
          while (!may && status === 503) status = await statusOf(path, { ...init, headers });
          const question = { caller, what: `${route.verb} ${route.path}`, target };
          const rejected = status === 401 || status === 403;
          compare(way, question, { may, isRejected: rejected, code: String(status) });
        });
        await Promise.all(answers);
      }
    }
    expect(wrong).toEqual([]);
  });

  test("for every operation", () => {
    const total = Object.values(callCounts).reduce((sum, count) => sum + count, 0);
    console.log(`    ${total} questions: ${JSON.stringify(callCounts)}`);

    for (const [way] of HTTP_WAYS) {
      expect(callCounts[way]).toBe(ROUTES.length * callers.length * TARGETS.length);
    }
  });
});

type Rpc = {
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
};

/** Builds a request that changes nothing, but reaches the ownership check. */
function requestFor(method: string, target: Target): Uint8Array {
  switch (method) {
    case AccessService.revokeCredential.path:
      return RevokeCredentialRequest.encode({ id: `token/${tokens[target]}` }).finish();
    case ClusterService.transferLeader.path:
      return TransferLeaderRequest.encode({ to: "nobody" }).finish();
    case UpkeepService.rotateAuthority.path:
      return RotateAuthorityRequest.encode({ finish: true }).finish();
    case SecretsService.setSecret.path:
      return SetSecretRequest.encode({
        name: target,
        value: Buffer.from("x"),
        users: [],
      }).finish();
    case FlowsService.rerunFlow.path:
      return RerunFlowRequest.encode({
        flow: flowName(target),
        newFlowId: newJobId(),
        onlyFailed: false,
      }).finish();
    case SecretsService.removeSecret.path:
      return RemoveSecretRequest.encode({ name: target }).finish();
    case SchedulesService.putSchedule.path: {
      const schedule = scheduleToMessage(scheduleOf(target));
      return PutScheduleRequest.encode({ schedule, dryRun: false, takeOver: false }).finish();
    }
    case SchedulesService.setScheduleTimes.path:
      return SetScheduleTimesRequest.encode(
        SetScheduleTimesRequest.fromPartial({ name: target, cron: "@yearly" }),
      ).finish();
    case SchedulesService.removeSchedule.path:
      return RemoveScheduleRequest.encode({ name: removed(target) }).finish();
    case SchedulesService.backfillSchedule.path:
      return BackfillScheduleRequest.encode({
        ...BACKFILL,
        name: target,
        backfillId: newJobId(),
        maxParallel: 1,
        rerun: false,
      }).finish();
    case SchedulesService.cancelWaitingRun.path:
      return CancelWaitingRunRequest.encode({ name: target, instant: 1 }).finish();
    case SchedulesService.cancelBackfill.path:
    case SchedulesService.pauseSchedule.path:
    case SchedulesService.runSchedule.path:
      return RunScheduleRequest.encode({
        name: target,
        jobId: newJobId(),
        parameters: {},
      }).finish();
    case JobsService.debugJob.path:
    case JobsService.writeInput.path:
    case ProgramsService.exchange.path:
      return GetJobRequest.encode({ jobId: longLived[target], stale: false }).finish();
    default:
      // The job is the first field of every message that names one.
      return method.startsWith("/nl.v1.Jobs/")
        ? GetJobRequest.encode({ jobId: jobs[target], stale: false }).finish()
        : new Uint8Array();
  }
}

async function statusOf(path: string, init: RequestInit): Promise<number> {
  const response = await fetch(`${address}${path}`, init);
  await response.body?.cancel();
  return response.status;
}

function questionFor({ verb, path }: Route, target: Target): readonly [string, RequestInit] {
  const thing = path.startsWith("/v1/jobs/") ? jobs[target] : "nobody";
  const isNamed = /^\/v1\/(secrets|flows|schedules)\//.test(path);
  const isRemoved = path === "/v1/schedules/{id}" && verb === "delete";
  const plainName = path.startsWith("/v1/flows/") ? flowName(target) : target;
  const named = isRemoved ? removed(target) : plainName;
  const id = isNamed ? named : path.startsWith("/v1/dead-letters/") ? jobs[target] : thing;
  const method = verb.toUpperCase();
  const where = path.replace("{id}", id);
  if (verb !== "post") return [where, { method }];
  const body = JSON.stringify(bodyFor(path, target));
  return [
    /\/(exec|input)$/.test(path) ? path.replace("{id}", longLived[target]) : where,
    { method, body },
  ];
}

function bodyFor(path: string, target: Target): object {
  if (path.endsWith("/rerun")) return { id: newJobId() };
  if (path.endsWith("/exec")) return { command: ["true"] };
  if (path.endsWith("/backfill")) return BACKFILL;
  if (/\/(signal|drain|leave|join-tokens)$/.test(path)) return {};
  if (path.endsWith("/redeem")) return { token: "none" };
  if (path === "/v1/schedules/{id}") return { cron: "@daily", driver: "auto", run: "true" };
  return path === "/v1/credentials/revoke" ? { id: `token/${tokens[target]}` } : { to: "nobody" };
}

/** Null if no certificate is presented. */
async function certificateOf(caller: Caller): Promise<KeyedCertificate | null> {
  if (caller === "none") return null;
  if (hasJoined(caller)) return asMember(caller, async (leaf) => leaf);
  const authority = caller === "other-cluster" ? stranger : cluster.authority;
  const made = { ...namesOf(caller), now: caller === "expired" ? longAgo : now };
  const leaf = value(await issueClientCertificate(authority, made));
  if (caller === "revoked") await revoke(leaf);
  return leaf;
}

async function revoke(leaf: KeyedCertificate): Promise<void> {
  const { X509Certificate } = await import("node:crypto");
  const { serialNumber } = new X509Certificate(leaf.certificatePem);
  const admin = await cluster.client();
  value(await admin.revokeCredential(`certificate/${serialNumber.toLowerCase()}`));
  await everywhere();
}

/** A lagging node would still admit the caller, so make a linearizable read on each node. */
async function everywhere(): Promise<void> {
  for (const node of cluster.nodes) {
    value(await (await cluster.client({ addresses: [node.address] })).listNodes());
  }
}

function openChannel(leaf: KeyedCertificate | null): Client {
  const ca = Buffer.from(cluster.authority.certificatePem);
  const channel = new Client(
    cluster.addresses.at(-1) ?? "",
    leaf === null
      ? credentials.createSsl(ca)
      : credentials.createSsl(ca, Buffer.from(leaf.keyPem), Buffer.from(leaf.certificatePem)),
    { "grpc.ssl_target_name_override": "nl-cluster", "grpc.use_local_subchannel_pool": 1 },
  );
  channels.push(channel);
  return channel;
}

const asIs = (bytes: Buffer): Buffer => bytes;

/** Returns the call's error code; empty on success. */
function callBy(channel: Client, rpc: Rpc, request: Uint8Array): Promise<string> {
  const bytes = Buffer.from(request);
  const options = { deadline: Date.now() + 120_000 };
  return new Promise((resolve) => {
    const onFailure = (failure: ServiceError | null): void =>
      resolve(failure === null ? "" : codeOf(failure));
    if (!rpc.requestStream && !rpc.responseStream) {
      channel.makeUnaryRequest(rpc.path, asIs, asIs, bytes, options, onFailure);
      return;
    }
    const stream = rpc.requestStream
      ? channel.makeBidiStreamRequest(rpc.path, asIs, asIs, options).end()
      : channel.makeServerStreamRequest(rpc.path, asIs, asIs, bytes, options);
    stream.on("error", onFailure);
    stream.on("data", () => {
      resolve("");
      stream.cancel();
    });
    stream.on("end", () => resolve(""));
  });
}

function codeOf(failure: ServiceError): string {
  const [trailer] = failure.metadata.get("nl-failure-bin");
  return Buffer.isBuffer(trailer) ? Failure.decode(trailer).code : `bare ${failure.code}`;
}

async function headersOf(caller: Caller, use: TokenUse): Promise<Record<string, string>> {
  if (caller === "none") return {};
  const token = await tokenOf(caller, use);
  return use === "api"
    ? { authorization: `Bearer ${token}` }
    : { cookie: `nl-live-cluster=${token}` };
}

/** Has the format of the cluster's own ids, because no other id can be revoked. */
const REVOKED = { api: "matrix-revoked-1", session: "0123456789abcdef" } as const;

/** Signs a token as a server does. */
async function tokenOf(caller: Caller, use: TokenUse): Promise<string> {
  if (hasJoined(caller)) return asMember(caller, (leaf) => issuedToken(leaf, use));
  const id = caller === "revoked" ? REVOKED[use] : `matrix-${use}-${caller}`;
  if (caller === "revoked") {
    const kind = use === "api" ? "token" : "certificate";
    value(await (await cluster.client()).revokeCredential(`${kind}/${id}`));
    await everywhere();
  }
  const from = caller === "expired" ? longAgo : now;
  const authority = caller === "other-cluster" ? stranger : cluster.authority;
  const until = (from + DAY) as UnixMillis;
  return signToken(deriveTokenKeys(authority), { id, use, ...namesOf(caller), from, until });
}

function namesOf(caller: Caller): { readonly user: string; readonly role: Role } {
  if (caller === "non-member") return { user: caller, role: "submitter" };
  const role = ROLES.find((known) => known === caller) ?? "admin";
  return { user: caller === "unrecorded" ? TEAM : ME, role };
}

const hasJoined = (caller: Caller): boolean => caller.endsWith("member") && caller !== "non-member";

async function join(user: Caller): Promise<KeyedCertificate> {
  const admin = await cluster.client();
  value(await admin.setUser({ name: user, role: "", disabled: false }));
  value(await admin.call(AccessService.setTeam, { name: "data", members: ["member", user] }));
  return teamCertificate(await cluster.client({ user }), "data");
}

/** Obtains a credential while the caller is still a member. */
async function asMember<T>(
  name: Caller,
  obtain: (leaf: KeyedCertificate) => Promise<T>,
): Promise<T> {
  const credential = await obtain(await join(name));
  const admin = await cluster.client();
  if (name === "disabled-member") value(await admin.setUser({ name, role: "", disabled: true }));
  else value(await admin.call(AccessService.setTeam, { name: "data", members: ["member"] }));
  await everywhere();
  return credential;
}

async function issuedToken(leaf: KeyedCertificate, use: TokenUse): Promise<string> {
  const client = await cluster.client({ leaf });
  if (use === "api")
    return value(await client.createToken({ user: "", role: "", lifetimeMillis: 0 })).token;
  const { headers } = await fetch(value(await client.createLogin()).url, { redirect: "manual" });
  return /=([^;]+)/.exec(headers.get("set-cookie") ?? "")?.[1] ?? "";
}
