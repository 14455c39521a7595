import { switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import { usingClient } from "../connection/with-client.ts";
import { printRecord } from "../print/print.ts";
import { TARGET_ARGS } from "./notify-test.ts";

export const notifyNodes = command({
  name: "nodes",
  summary: "Set or show the receiver of alerts about nodes that are down, failing or low on disk",
  operation: "Notifications.SetNodeReceiver",
  examples: [
    "nl notify nodes https://hooks.example.com/x",
    "nl notify nodes",
    "nl notify nodes --off",
  ],
  args: { ...TARGET_ARGS, off: switchFlag("Remove the receiver") },
  positionals: { name: "RECEIVER", min: 0, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    const [to] = args.positionals;
    const isOff = args.off === true;
    const options = {
      format: args.format ?? "",
      secret: args.secret ?? "",
    };
    if (to === "") throw new UsageError("the URL is empty", "to remove the receiver, use --off");
    if (to !== undefined && isOff)
      throw new UsageError("--off takes no URL", "remove one of the two");
    if (to === undefined && (options.format || options.secret)) {
      throw new UsageError("--format and --secret need a URL", "specify the receiver again");
    }
    if (to !== undefined || isOff)
      orFail(await client.setNodeReceiver({ to: to ?? "", ...options }));
    const receiver = orFail(await client.getNodeReceiver());
    const { host, format, secret, principal } = receiver;
    const all = { receiver: host || "none", format, secret, "set by": principal };
    const fields = Object.entries(all).filter(([, value]) => value !== "");
    printRecord({ fields, data: receiver, name: host }, { args, world });
  }),
});
