import { newJobId } from "../../engine/api/testing/live-cluster.ts";
import type { Client } from "../../engine/client/client.ts";
import { frame } from "../../engine/ui/view/frame.ts";
import { lineText } from "../../engine/ui/view/line.ts";
import { OpenChanges } from "../open-changes.ts";
import { type Host, perform } from "../perform.ts";
import { createPolls } from "../polls.ts";
import { TopStore } from "../store.ts";

/** `nl top` on a screen of 80×24, without a terminal. It polls after each key, not by a clock. */
export async function headlessTop(client: Client) {
  const store = new TopStore((effect) => perform(host, effect));
  const rows = { jobs: true, nodes: true, status: true, wholeArrays: true, latestRuns: true };
  const watching = client.watch({ ...rows, jobId: "", finishedLimit: 1_000 }, (event) =>
    store.onWatch(event),
  );
  const changes = new OpenChanges(store);
  const host = { client, store, watching, changes, newId: newJobId } as Host;
  const polls = createPolls(client, store, () => "");
  const screen = (): string => {
    const { model, ui } = store;
    return frame({ model, ui, size: ui.size, now: Date.now() }).map(lineText).join("\n");
  };
  const until = (isReached: () => boolean): Promise<void> =>
    new Promise((resolve) => {
      const check = (): void => {
        if (!isReached()) return;
        unsubscribe();
        resolve();
      };
      const unsubscribe = store.subscribe(check);
      check();
    });
  const poll = () => Promise.all(polls.map((one) => one.isWanted() && one.read()));
  await until(() => store.model.status !== null && store.model.nodes.size > 0);
  await poll();
  return {
    store,
    screen,
    /** Returns the screen once the cluster has answered. */
    async press(...keys: readonly string[]): Promise<string> {
      for (const key of keys) {
        store.press(key);
        await until(() => store.ui.dialog?.effect !== null && !isChanging(store));
        if (store.ui.draft === null) await poll();
      }
      return screen();
    },
    [Symbol.dispose](): void {
      watching.stop();
      store.stop();
    },
  };
}

const isChanging = ({ ui }: TopStore): boolean => /…$|ing: \d+ of/.test(ui.message?.text ?? "");
