import { err, ok, orNull, type Result } from "../../lib/result.ts";
import type { NodeLabels } from "../../model/jobs/constraints.ts";
import type { Permissions } from "../../model/node/permissions.ts";
import { type AccountMail, SENDMAIL_LABEL } from "../../model/notifications/account-mail.ts";
import { findSendmail, headerLine } from "./mail-output.ts";

type Accounts = Pick<Permissions, "accounts">;

/** Less than a server waits for a node's response. */
const WAIT_MILLIS = 8_000;

/** An empty `NL_SENDMAIL` turns these emails off. */
function failureSendmail(): string | null {
  const given = process.env["NL_SENDMAIL"];
  return given === undefined ? findSendmail() : given === "" ? null : Bun.which(given);
}

export const sendmailLabels = ({ accounts }: Accounts): NodeLabels =>
  accounts.length > 0 && failureSendmail() !== null ? { [SENDMAIL_LABEL]: "" } : {};

/** The node's own settings choose the recipient, so a server cannot name another. An error is one clause. */
export async function mailAccount(
  { accounts }: Accounts,
  { principal, subject, text }: AccountMail,
  sendmail = failureSendmail(),
): Promise<Result<void, string>> {
  const name = accounts.find((one) => one.principal === principal)?.name;
  if (name === undefined) return err("the node has no Unix account for the owner");
  const headers = [
    `To: ${name}`,
    `Subject: ${subject}`,
    "MIME-Version: 1.0",
    "Content-Type: text/plain; charset=UTF-8",
    "Content-Transfer-Encoding: 8bit",
    "Auto-Submitted: auto-generated",
  ];
  const stdin = new Blob([`${headers.map(headerLine).join("")}\n${text}`]);
  const start = (program: string) =>
    Bun.spawn([program, "-Fnl", "-i", "-B8BITMIME", "-oem", "--", name], {
      stdin,
      stdout: "ignore",
      stderr: "ignore",
    });
  const child = sendmail === null ? null : orNull(() => start(sendmail));
  if (child === null) return err("the node cannot start sendmail");
  // One that is still delivering has the message, and a retry would send it twice.
  const slow = Promise.withResolvers<number>();
  const timer = setTimeout(slow.resolve, WAIT_MILLIS, 0);
  const code = await Promise.race([child.exited, slow.promise]);
  clearTimeout(timer);
  return code === 0 ? ok(undefined) : err(`sendmail exited with ${code}`);
}
