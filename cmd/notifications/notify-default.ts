import { EXCERPT_LINES_MAX, NOTIFY_MAX } from "../../engine/documents/jobs/relation-rules.ts";
import { type DefaultReceiver, MAILTO } from "../../engine/model/notifications/receiver.ts";
import { type Args, flagNames, givenFlag, integerFlag, switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import { usingClient } from "../connection/with-client.ts";
import { type Printing, printRows } from "../print/print.ts";
import { TARGET_ARGS } from "./notify-test.ts";

const OPTIONS = {
  "output-lines": integerFlag("Include the last N lines of a failed job's output", {
    min: 0,
    max: EXCERPT_LINES_MAX,
  }),
  ...TARGET_ARGS,
};

const FLAGS = { ...OPTIONS, off: switchFlag("Remove the default receivers") };

type NotifyDefaultArgs = Args<typeof FLAGS>;

export const notifyDefault = command({
  name: "default",
  summary: "Set or show the receivers of failures and alerts for all your schedules",
  operation: "Notifications.SetDefaultReceivers",
  examples: [
    "nl notify default secret:chat-url mailto:data@example.com --output-lines 20",
    "nl notify default",
    "nl notify default --off",
  ],
  args: FLAGS,
  positionals: { name: "RECEIVER", min: 0, max: NOTIFY_MAX },
  run: usingClient(async (client, { args, world }) => {
    const receivers = readReceivers(args);
    const isOff = args.off === true;
    if (isOff && receivers.length > 0) {
      throw new UsageError("--off takes no receiver", "remove one of the two");
    }
    if (isOff || receivers.length > 0) orFail(await client.setDefaultReceivers({ receivers }));
    const stored = orFail(await client.getDefaultReceivers());
    printRows(stored.receivers, PRINTING, { args, world });
  }),
});

/** `--format` and `--secret` apply to the webhooks. If there is none, the cluster rejects them. */
function readReceivers(args: NotifyDefaultArgs): DefaultReceiver[] {
  const { positionals } = args;
  const option = givenFlag(args, flagNames(OPTIONS));
  if (positionals.length === 0 && option !== undefined) {
    throw new UsageError(`--${option} needs a receiver`, "specify the receivers again");
  }
  const output = args["output-lines"] ?? 0;
  const [format, secret] = [args.format ?? "", args.secret ?? ""];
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
