import { X509Certificate } from "node:crypto";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { Term, UnixMillis } from "../../model/ids.ts";
import type { Rpc as CalledRpc, ServedRpc } from "../../model/wire/rpc.ts";
import { bunTimers } from "../../node/bun-platform.ts";
import { createAuthority, createKeyRequest } from "../../security/certificates/certificates.ts";
import { formatPrincipal, ROLES, type Role } from "../../security/identity.ts";
import {
  type PresentedCredential,
  presentedCertificate,
} from "../../security/presented-credential.ts";
import { Access } from "../../security/tokens/access.ts";
import type { CommandBody } from "../../state/command.ts";
import { restoreState } from "../../state/snapshot/restore-state.ts";
import { decodeState } from "../../state/snapshot/state-loader.ts";
import { encodeState } from "../../state/snapshot/state-walk.ts";
import { nodeInfo, TestCluster } from "../../state/testing/test-cluster.ts";
import { METHODS } from "../operations/registry.ts";
import { reauthorize } from "../pipeline/admit-caller.ts";
import { authorizeCaller } from "../pipeline/authorize-caller.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { propose } from "../pipeline/propose.ts";
import { FakeNode } from "./fake-node.ts";
import { value } from "./live-cluster.ts";

type Rpc<Req, Res> = CalledRpc<Req, Res> & ServedRpc<Req, Res>;

export type Holder = Caller & { readonly credential: PresentedCredential };

const START = Date.UTC(2026, 0) as UnixMillis;
const AUTHORITY = value(await createAuthority({ clusterId: "c1", now: START }));
const AUTHORITIES = [AUTHORITY];
export const REQUEST_PEM = (await createKeyRequest()).requestPem;

/** The access operations on a state that can be restored, with real signatures and virtual time. */
export class AccessCluster {
  now = START;
  /** Proposals of this kind fail, as after a change of leader. */
  droppedKind: CommandBody["kind"] | null = null;
  /** Without it, the server can sign nothing. */
  hasCaKey = true;
  #cluster: TestCluster;
  #trustedSince = START;
  #serial = 0;
  readonly #node = new FakeNode({ caPem: AUTHORITY.certificatePem });
  readonly #clock = { now: () => this.now, monotonicMillis: () => 0 };
  readonly #access = new Access({
    clock: this.#clock,
    authorities: async () => ok(this.hasCaKey ? AUTHORITIES : []),
  });

  constructor(featureLevel = FEATURE_LEVEL) {
    this.#cluster = new TestCluster({ nodes: 1, featureLevel });
  }

  /** For the commands of the leader and the nodes. A restore replaces it. */
  get machine(): TestCluster {
    this.#cluster.now = this.now;
    return this.#cluster;
  }

  advance(millis: number): void {
    this.now = (this.now + millis) as UnixMillis;
  }

  /** The state learns nothing of this, as with real CA files. The same key still signs. */
  finishRotation(): void {
    this.advance(1_000);
    this.#trustedSince = this.now;
  }

  personal(name: string, role: Role, lifetimeMillis: number): Holder {
    const id = `${++this.#serial}`.padStart(16, "0");
    const expiresAt = (this.now + lifetimeMillis) as UnixMillis;
    return this.#holder(name, { kind: "certificate", id, role, expiresAt });
  }

  /** The caller that a transport derives from an issued credential. */
  async present(
    name: string,
    issued: { token: string } | { certificatePem: string },
  ): Promise<Holder> {
    if ("token" in issued) {
      return this.#holder(name, value(await this.#access.verify(issued.token, "api")).credential);
    }
    const { raw, subject, subjectAltName } = new X509Certificate(issued.certificatePem);
    const role = ROLES.find((one) => `${subject} ${subjectAltName}`.includes(one));
    if (role === undefined) throw new Error("a certificate has a role");
    return this.#holder(name, presentedCertificate(raw, role));
  }

  /** Null if the credential is rejected. */
  identify(holder: Holder): string | null {
    const caller = authorizeCaller(holder, this.#cluster.state, this.now);
    return caller.ok
      ? `${caller.value.person} as ${formatPrincipal(caller.value.principal)}`
      : null;
  }

  async call<Req, Res>(
    caller: Caller,
    rpc: Rpc<Req, Res>,
    fields: Partial<NoInfer<Req>>,
  ): Promise<Result<Res, NlError>> {
    const context = this.#context();
    const admitted = reauthorize(context, caller, rpc.path);
    if (!admitted.ok) return admitted;
    const request = rpc.requestSerialize({ ...rpc.requestDeserialize(Buffer.alloc(0)), ...fields });
    const answer = await METHODS.get(rpc.path)?.run(context, admitted.value, request);
    if (answer === undefined) throw new Error(`${rpc.path} is not declared`);
    return answer.ok ? ok(rpc.responseDeserialize(asBuffer(answer.value))) : answer;
  }

  /** For a command that no unary call proposes, such as a batch of jobs. */
  propose(caller: Caller, body: CommandBody) {
    const context = this.#context();
    return propose(context, value(reauthorize(context, caller, JobsService.submitJob.path)), body);
  }

  /** Calls as an administrator. Removing what does not exist is no failure. */
  async administer<Req, Res>(rpc: Rpc<Req, Res>, fields: Partial<NoInfer<Req>>): Promise<void> {
    const answer = await this.call(this.#node.caller, rpc, fields);
    if (!answer.ok && answer.error.code !== "not_found") throw new Error(answer.error.message);
  }

  save(): Uint8Array {
    return encodeState(this.#cluster.state);
  }

  /** Another server takes over, which has the state from a snapshot and has cached nothing. */
  changeLeader(): void {
    this.#cluster = new TestCluster({ state: value(decodeState(this.save())) });
  }

  /** Only a complete backup keeps the cluster's id. */
  restore(bytes: Uint8Array, isComplete: boolean): void {
    const saved = value(decodeState(bytes));
    const clusterId = isComplete ? saved.clusterId : `${saved.clusterId}x`;
    const bootstrap = { clusterId, clusterName: "test", at: this.now, members: [nodeInfo(1)] };
    this.#cluster = new TestCluster({ state: restoreState(saved, bootstrap) });
  }

  #holder(name: string, credential: PresentedCredential): Holder {
    return {
      ...this.#node.caller,
      principal: { kind: "user", name, role: credential.role },
      credential,
    };
  }

  #context(): ApiContext {
    const { context } = this.#node;
    const cluster = this.#cluster;
    cluster.now = this.now;
    const replica: Partial<ApiContext["replica"]> = {
      view: cluster.state,
      status: () => context.replica.status(),
      time: () => this.now,
      clockTime: () => this.now,
      timeAheadMillis: () => 0,
      readBarrier: (done) => done(ok(cluster.state.appliedIndex)),
      propose: ({ body, principal }, done) =>
        done(
          body.kind === this.droppedKind
            ? err({ kind: "dropped" })
            : ok({
                ...cluster.change(body, { principal }),
                index: cluster.state.appliedIndex,
                term: 1 as Term,
              }),
        ),
    };
    const platform = { ...context.platform, clock: this.#clock, timers: bunTimers() };
    const certificates = { caPem: AUTHORITY.certificatePem, trustedSince: this.#trustedSince };
    return {
      ...context,
      certificates: certificates as ApiContext["certificates"],
      platform,
      access: this.#access,
      replica: replica as ApiContext["replica"],
    };
  }
}
