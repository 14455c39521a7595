/**
 * Anything that belongs to someone: a job, flow, schedule, secret, upload or payload, and with it
 * the id or idempotency key that names it. `principal` is `user/NAME` or `node/ID`.
 */
export type Owned = { readonly principal: string };

/** The caller that wants to use an object. */
export type Actor = {
  /** `user/NAME` or `node/ID`. */
  readonly principal: string;
  /** The role allows this operation on the objects of every owner (`all` in `roles.ts`). */
  readonly anyOwner?: boolean;
};

/**
 * The ownership rule. The API applies it before it proposes a command (`engine/api/pipeline/caller.ts`), and
 * the state machine applies it again, so this file imports nothing.
 *
 * Leave out `anyOwner` where no role may stand in for the owner: an id or idempotency key answers
 * only its owner, and a job reads only the inputs of its own owner.
 */
export const mayAccess = (actor: Actor, object: Owned): boolean =>
  actor.anyOwner === true || object.principal === actor.principal;
