import type { Api } from "../api/pipeline/api.ts";
import { isLoopback } from "../model/node/is-loopback.ts";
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
    // A local cluster is used from this machine, where plain HTTP avoids a certificate warning.
    ownDashboard: () =>
      config.proxyUrl ??
      ((isLoopback(httpAddress) && listeners.webAddress) || `https://${httpAddress}`),
    open: ({ name, ...sealed }) => listeners.vault.open(name, sealed),
    readExcerpt: (request) => api().readExcerpt(request),
    readChanges: (owner, ids) => api().readChanges(owner, ids),
    now: () => clock.now(),
  });
}
