import { NOTIFICATION_FORMATS } from "../../engine/model/notifications/notification-format.ts";
import { command, valueFlag } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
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
  run: usingClient(async (client, { invocation, world }) => {
    const request = {
      to: invocation.first(),
      format: invocation.text("format") ?? "",
      secret: invocation.text("secret") ?? "",
    };
    const { format, nodeId, status = null } = orFail(await client.testNotification(request));
    printRows([{ result: "delivered", format, node: nodeId, status }], PRINTING, {
      invocation,
      world,
    });
    return 0;
  }),
});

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
