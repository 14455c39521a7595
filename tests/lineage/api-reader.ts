import type { ApiContext } from "../../engine/api/pipeline/context.ts";
import { getSchedule, listSchedules } from "../../engine/api/schedules/read-schedules.ts";
import type { Client } from "../../engine/client/client.ts";
import { GetScheduleRequest } from "../../proto/gen/nl/v1/schedules.ts";
import { ALICE } from "./api-cluster.ts";

/** The calls with which an upgrade reads the schedules. */
export function readerOf(
  context: ApiContext,
): Pick<Client, "listSchedules" | "getSchedule" | "getScheduleHistory"> {
  const get = (request: Partial<GetScheduleRequest>) =>
    getSchedule(context, ALICE, GetScheduleRequest.fromPartial(request));
  return {
    listSchedules: () => listSchedules(context, ALICE, {}),
    getSchedule: (name, next) => get({ name, ...next }),
    getScheduleHistory: (name, { limit, foldEmpty }) =>
      get({ name, historyLimit: limit, foldEmpty }),
  };
}
