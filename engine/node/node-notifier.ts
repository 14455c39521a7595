import type { Api } from "../api/pipeline/api.ts";
import { ownDashboard } from "../model/node/dashboard-address.ts";
import type { NodeConfig } from "../model/node/node-config.ts";
import { NotificationSender } from "../notifications/notification-sender.ts";
import type { Clock } from "../platform/clock.ts";
import type { Notifier } from "../platform/notifier.ts";
import type { Listeners } from "./listeners.ts";

type NotifierOptions = {
  readonly config: NodeConfig;
  readonly httpAddress: string;
  readonly listeners: Listeners;
  readonly clock: Clock;
  /** A function, because the API is created after the notifier. */
  readonly api: () => Api;
};

export function createNotifier(options: NotifierOptions): Notifier {
  const { config, httpAddress, listeners, clock, api } = options;
  return new NotificationSender({
    settings: () => config.notifications,
    ownDashboard: () =>
      ownDashboard({ proxyUrl: config.proxyUrl, httpAddress, webAddress: listeners.webAddress }),
    open: ({ name, ...sealed }) => listeners.vault.open(name, sealed),
    readExcerpt: (request) => api().readExcerpt(request),
    readChanges: (owner, ids) => api().readChanges(owner, ids),
    now: () => clock.now(),
  });
}
