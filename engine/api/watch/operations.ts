import { WatchService } from "../../../proto/gen/nl/v1/watch.ts";
import { type Operation, servedByTransport } from "../operations/declare.ts";
import { USERS } from "../operations/grants.ts";
import { watchRoute } from "./watch-route.ts";

export const WATCH_OPERATIONS: readonly Operation[] = [
  servedByTransport(WatchService.watch, { roles: USERS, retry: "safe", routes: [watchRoute] }),
];
