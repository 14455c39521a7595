import { V1_LEVEL } from "../../model/feature-level.ts";
import type { Index } from "../../model/ids.ts";
import { number, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** The latest reservation of Slurm ids, and the entry that made it. */
type SlurmIds = {
  readonly id: string;
  readonly first: number;
  readonly count: number;
  readonly index: Index;
};

/** The id of the only record. */
export const LATEST_RESERVATION = "latest";

export const SLURM_IDS = recordKind<SlurmIds>({
  name: "slurm-ids",
  number: 120,
  level: V1_LEVEL,
  deletion: "never",
  isRestored: true,
  fields: { id: word(), first: number(), count: number(), index: number() },
});
