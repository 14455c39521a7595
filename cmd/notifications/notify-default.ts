import { EXCERPT_LINES_MAX, NOTIFY_MAX } from "../../engine/documents/jobs/relation-rules.ts";
import { type DefaultReceiver, MAILTO } from "../../engine/model/notifications/receiver.ts";
import { command, switchFlag, valueFlag } from "../cli/command.ts";
import type { Invocation } from "../cli/invocation.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import { usingClient } from "../connection/with-client.ts";
import { type Printing, printRows } from "../print/print.ts";
import { TARGET_ARGS } from "./notify-test.ts";

const OPTIONS = {
  "output-lines": valueFlag("N", "Include the last N lines of a failed job's output"),
  ...TARGET_ARGS,
};

export const notifyDefault = command({
  name: "default",
  summary: "Set or show the receivers of failures and alerts for all your schedules",
  operation: "Notifications.SetDefaultReceivers",
  examples: [
    "nl notify default secret:chat-url mailto:data@example.com --output-lines 20",
    "nl notify default",
    "nl notify default --off",
  ],
  args: { ...OPTIONS, off: switchFlag("Remove the default receivers") },
  positionals: { name: "RECEIVER", min: 0, max: NOTIFY_MAX },
  run: usingClient(async (client, { invocation, world }) => {
    const receivers = readReceivers(invocation);
    const isOff = invocation.isSet("off");
    if (isOff && receivers.length > 0) {
      throw new UsageError("--off takes no receiver", "remove one of the two");
    }
    if (isOff || receivers.length > 0) orFail(await client.setDefaultReceivers({ receivers }));
    const stored = orFail(await client.getDefaultReceivers());
    printRows(stored.receivers, PRINTING, { invocation, world });
  }),
});

/** `--format` and `--secret` apply to the webhooks. If there is none, the cluster rejects them. */
function readReceivers(invocation: Invocation): DefaultReceiver[] {
  const { positionals } = invocation;
  const option = Object.keys(OPTIONS).find((name) => invocation.isGiven(name));
  if (positionals.length === 0 && option !== undefined) {
    throw new UsageError(`--${option} needs a receiver`, "specify the receivers again");
  }
  const output = invocation.integer("output-lines", 0, EXCERPT_LINES_MAX) ?? 0;
  const [format, secret] = [invocation.text("format") ?? "", invocation.text("secret") ?? ""];
  const hasWebhook = positionals.some((to) => !to.startsWith(MAILTO));
  return positionals.map((to) =>
    hasWebhook && to.startsWith(MAILTO)
      ? { to, output, format: "", secret: "" }
      : { to, output, format, secret },
  );
}

const PRINTING: Printing<DefaultReceiver> = {
  columns: [
    { title: "RECEIVER", value: ({ to }) => to },
    { title: "OUTPUT LINES", value: ({ output }) => `${output}` },
    { title: "FORMAT", value: ({ format }) => format || "-" },
    { title: "SIGNED WITH", value: ({ secret }) => secret || "-" },
  ],
  name: ({ to }) => to,
};
