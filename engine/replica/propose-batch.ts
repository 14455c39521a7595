import { InvariantError, unreachable } from "../lib/assert.ts";
import { err } from "../lib/result.ts";
import { OLDEST_LEVEL } from "../model/feature-level.ts";
import { following, type UnixMillis } from "../model/ids.ts";
import type { ProposeResult, Raft } from "../raft/types.ts";
import type { CommandBody } from "../state/command.ts";
import { encodeCommand } from "../state/command-codec.ts";
import { declarationOf } from "../state/command-table.ts";
import type { Proposal } from "./proposals.ts";
import type { ProposeFailure } from "./replica.ts";
import type { Waiters } from "./waiters.ts";

/** Size limit of one log entry. */
const ENTRY_BYTES_MAX = 512 * 1024;

type Encoded = { readonly proposal: Proposal; readonly data: Uint8Array };

/** Size limit of one append, so that a queue of large entries is not rejected as a whole. */
const APPEND_BYTES_MAX = 8 * 1024 * 1024;

type Batch = {
  readonly raft: Raft;
  readonly proposals: readonly Proposal[];
  readonly waiters: Waiters;
  readonly featureLevel: number;
  readonly at: UnixMillis;
  readonly expiresAtMillis: number;
};

/**
 * Appends the queued proposals to the log as one batch with one timestamp, or rejects them. Returns
 * false when the core is at its own limit.
 */
export function proposeBatch(batch: Batch): boolean {
  let part: Encoded[] = [];
  let bytes = 0;
  let hasCapacity = true;
  for (const one of encodeAll(batch.proposals, batch.featureLevel, batch.at)) {
    if (bytes + one.data.byteLength > APPEND_BYTES_MAX) {
      hasCapacity = append(batch, part);
      part = [];
      bytes = 0;
    }
    part.push(one);
    bytes += one.data.byteLength;
  }
  return part.length === 0 ? hasCapacity : append(batch, part);
}

function append(batch: Batch, part: readonly Encoded[]): boolean {
  const result = batch.raft.propose(part.map(({ data }) => data));
  if (!result.ok) {
    const failure = toProposeFailure(result);
    for (const { proposal } of part) proposal.done(err(failure));
    return failure.kind !== "overloaded";
  }
  const { term } = result;
  const { expiresAtMillis, waiters } = batch;
  let index = result.first;
  for (const { proposal } of part) {
    waiters.add(index, { term, expiresAtMillis, done: proposal.done });
    index = following(index);
  }
  return true;
}

function encodeAll(
  proposals: readonly Proposal[],
  level: number,
  at: UnixMillis,
): readonly Encoded[] {
  const encoded: Encoded[] = [];
  for (const proposal of proposals) {
    const { principal, by, body } = proposal;
    if (!isSupported(body, level)) {
      proposal.done(err({ kind: "dropped" }));
      continue;
    }
    const data = encodeCommand({ level, at, principal, by, body });
    if (data.byteLength > ENTRY_BYTES_MAX) proposal.done(err({ kind: "too-large" }));
    else encoded.push({ proposal, data });
  }
  return encoded;
}

/** Proposers check the level first. If one does not, its entry would stop servers at every start. */
const isSupported = (body: CommandBody, level: number): boolean =>
  body.kind === "force-feature-level" ? level < OLDEST_LEVEL : declarationOf(body).level <= level;

function toProposeFailure(result: ProposeResult & { readonly ok: false }): ProposeFailure {
  switch (result.reason) {
    case "not-leader":
    case "not-member":
      return { kind: "not-leader", leader: result.leader };
    case "transferring":
      return { kind: "transferring", leader: result.leader };
    case "uncommitted-limit":
    case "apply-lag":
      return { kind: "overloaded" };
    case "too-large":
      return { kind: "too-large" };
    case "halted":
      return { kind: "stopped" };
    case "conf-pending":
    case "conf-invalid":
    case "learner-behind":
      // Only membership changes are rejected for this reason.
      throw new InvariantError(`a normal proposal was rejected as ${result.reason}`);
    default:
      return unreachable(result.reason);
  }
}
