import type { Client } from "../engine/client/client.ts";
import { guardTerminal } from "./crash-guard.ts";
import type { SpecText } from "./detail-polls.ts";
import { FlowFollower } from "./follow-flow.ts";
import { followElements, followJob } from "./follow-jobs.ts";
import { followOutput } from "./follow-output.ts";
import { SelectionFollower } from "./follow-selection.ts";
import { nativeWidth } from "./native-width.ts";
import { type ExitReport, OpenChanges } from "./open-changes.ts";
import { type Host, perform } from "./perform.ts";
import { Poller } from "./poller.ts";
import { createPolls } from "./polls.ts";
import { TopStore } from "./store.ts";

type TopOptions = Pick<Host, "newId" | "openShell" | "openPager"> & {
  readonly useColor: boolean;
  readonly isReadOnly: boolean;
  readonly hasMouse: boolean;
  readonly specText: SpecText;
  readonly exitReport: ExitReport;
};

/** Runs `nl top` until the user quits, and returns the exit code. stdin and stdout must be terminals. */
export async function runTop(
  client: Client,
  { useColor, isReadOnly, hasMouse, specText, newId, openShell, openPager, exitReport }: TopOptions,
): Promise<number> {
  Bun.plugin(nativeWidth);
  const { openDisplay } = await import("./display.tsx");
  const store = new TopStore((effect) => perform(host, effect));
  store.ui = { ...store.ui, isReadOnly, hasMouse };
  const followers = [
    followOutput(client, store),
    followJob(client, store),
    followElements(client, store),
    new FlowFollower(client, store),
    new SelectionFollower(store),
    ...createPolls(client, store, specText).map((poll) => new Poller(poll)),
  ];
  const display = openDisplay(store, { stdin: process.stdin, stdout: process.stdout, useColor });
  const unguard = guardTerminal(display.close);
  store.start();
  const unsubscribe = store.subscribe(() => {
    for (const follower of followers) follower.sync();
  });
  const rows = { jobs: true, nodes: true, status: true, wholeArrays: true, latestRuns: true };
  const watching = client.watch({ ...rows, jobId: "", finishedLimit: 1_000 }, (event) =>
    store.onWatch(event),
  );
  const changes = new OpenChanges(store);
  const host: Host = { client, newId, openShell, openPager, store, display, watching, changes };
  try {
    await display.closed;
  } finally {
    unsubscribe();
    for (const follower of followers) follower.close();
    watching.stop();
    store.stop();
    unguard();
  }
  return changes.finish(exitReport);
}
