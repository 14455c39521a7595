import { StateHash } from "../../../engine/state/hash/state-hash.ts";

/** Preloaded into nl: the state loses a record, as if a bit had flipped in memory. */
const LOST_AT = 50;

let added = 0;
const { add } = StateHash.prototype;
StateHash.prototype.add = function (record) {
  added += 1;
  if (added !== LOST_AT) add.call(this, record);
};
