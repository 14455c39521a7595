import { z } from "zod";
import { SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import { type Route, translated } from "../http/route.ts";

const fields = {
  image: z.string().describe("empty for the node's default image"),
  driver: z.string().describe("auto, docker or process; empty for the built-in default"),
  memoryBytes: z.int().min(0).describe("0 for the built-in default"),
  timeoutMillis: z.int().min(0).describe("0 for the built-in default"),
};

export const DEFAULTS_ROUTES: readonly Route[] = [
  translated(SharesService.getJobDefaults, {
    summary: "Get the cluster's job defaults",
    request: () => ({}),
    answer: z.looseObject(fields),
    show: (response) => response,
  }),
  translated(SharesService.setJobDefaults, {
    summary: "Set job defaults; omitted fields keep their values",
    body: z.strictObject(fields).partial(),
    request: ({ body }) => body,
    answer: z.looseObject(fields),
    show: (response) => response,
  }),
];
