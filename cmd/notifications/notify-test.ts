import type { Client } from "../../engine/client/client.ts";
import { groupByMachine } from "../../engine/model/node/group-by-machine.ts";
import { settingDifferences } from "../../engine/model/node/server-settings.ts";
import { SHARED_SETTINGS } from "../../engine/model/node/shared-settings.ts";
import { NOTIFICATION_FORMATS } from "../../engine/model/notifications/notification-format.ts";
import { differenceWarnings, warningLine } from "../../engine/ui/view/loss-text.ts";
import { firstArgument, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { type Printing, printRows } from "../print/print.ts";

export const TARGET_ARGS = {
  format: valueFlag(
    "NAME",
    `Message format: ${NOTIFICATION_FORMATS.join(", ")}; by default it follows from the URL`,
  ),
  secret: valueFlag("NAME", "Secret to sign the request with"),
};

export const notifyTest = command({
  name: "test",
  summary: 'Send a test message to a webhook URL, secret:NAME, mailto:ADDRESS or "command"',
  operation: "Notifications.TestNotification",
  examples: [
    "nl notify test https://hooks.example.com/x",
    "nl notify test secret:chat-url --format mattermost",
    "nl notify test mailto:data@example.com",
  ],
  args: TARGET_ARGS,
  positionals: { name: "RECEIVER", min: 1, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    const request = {
      to: firstArgument(args),
      format: args.format ?? "",
      secret: args.secret ?? "",
    };
    const { format, others, ...leader } = orFail(await client.testNotification(request));
    const rows = [leader, ...others.filter(({ untested }) => untested === "")].map(
      ({ nodeId, status = null }) => ({ result: "delivered", format, node: nodeId, status }),
    );
    printRows(rows, PRINTING, { args, world });
    for (const { nodeId, untested } of others) {
      if (untested !== "") world.err(`! ${nodeId} was not tested, because ${untested}\n`);
    }
    await warnOfOtherServers(client, world);
  }),
});

/** A delivery proves little if it used a mail server that the user has replaced. */
async function warnOfOtherServers(client: Client, world: World): Promise<void> {
  const listed = await client.listNodes();
  const servers = listed.ok
    ? listed.value.nodes.filter(({ roles }) => roles.includes("server"))
    : [];
  if (groupByMachine(servers).length < 2) return;
  const differences = settingDifferences(servers).filter(
    ({ setting }) => SHARED_SETTINGS[setting]?.service === "notifications",
  );
  for (const warning of differenceWarnings(differences)) {
    world.err(`! ${asTyped(warningLine(warning), world.env)}\n`);
  }
}

type Row = {
  readonly result: string;
  readonly format: string;
  readonly node: string;
  readonly status: number | null;
};

const PRINTING: Printing<Row> = {
  columns: [
    { title: "RESULT", value: ({ result }) => result },
    { title: "FORMAT", value: ({ format }) => format },
    { title: "SENT BY", value: ({ node }) => node },
    { title: "STATUS", value: ({ status }) => `${status ?? "-"}` },
  ],
  name: ({ result }) => result,
};
