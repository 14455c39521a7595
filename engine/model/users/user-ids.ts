/**
 * The largest ID that Docker accepts. It excludes 2^32 - 1, which the kernel reads as "no change".
 */
export const USER_ID_MAX = 2 ** 31 - 1;

export const isUserId = (id: number): boolean =>
  Number.isInteger(id) && id >= 0 && id <= USER_ID_MAX;

/** `user` is `USER` or `USER:GROUP`, each a name or a number. */
export const hasIdOutOfRange = (user: string): boolean =>
  user.split(":").some((part) => /^[+-]?\d+$/.test(part) && !isUserId(Number(part)));
