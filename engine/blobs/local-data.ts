import type { BlobKeeper } from "./blob-keeper.ts";
import type { InputStager } from "./input-stager.ts";
import type { LegacyCopies } from "./legacy/legacy-copies.ts";
import type { BlobAccess } from "./open-pack.ts";
import type { RecentOutputs } from "./recent-outputs.ts";

/** The job data of one node, as its API uses it. */
export type LocalData = BlobAccess & {
  readonly keeper: Pick<BlobKeeper, "fetcher" | "inventory" | "noteUpload" | "syncSoon">;
  readonly recentOutputs: Pick<RecentOutputs, "get">;
  readonly stager: Pick<InputStager, "stage">;
  readonly legacyCopies: Pick<LegacyCopies, "has" | "output" | "artifacts" | "retain">;
};
