import { HostsService } from "../../../proto/gen/nl/v1/hosts.ts";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { ok } from "../../lib/result.ts";
import { type Method, method } from "../pipeline/method.ts";
import { readLocalUsage } from "../usage/live-usage.ts";
import { drainNode, listNodes, undrainNode } from "./nodes.ts";
import { readSettings } from "./read-settings.ts";
import { reloadSettings } from "./reload-settings.ts";
import { holdAuthorities, renewNode } from "./renew-node.ts";
import { heartbeat, register, report } from "./worker.ts";
import { holdTasks } from "./worker-session.ts";

export const NODE_METHODS: readonly Method[] = [
  method(NodesService.listNodes, listNodes),
  method(NodesService.drainNode, drainNode),
  method(NodesService.undrainNode, undrainNode),
  method(NodesService.getLiveUsage, async ({ liveUsage }) => ok(await liveUsage.read())),
  method(NodesService.readLocalUsage, readLocalUsage),
  method(UpkeepService.renewNode, renewNode),
  method(UpkeepService.readSettings, readSettings),
  method(UpkeepService.reloadSettings, reloadSettings),
  method(UpkeepService.holdAuthorities, holdAuthorities),
  method(WorkerService.heartbeat, heartbeat),
  method(WorkerService.report, report),
  method(WorkerService.register, register),
  method(HostsService.holdTasks, holdTasks),
];
