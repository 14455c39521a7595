import type { Client } from "../../../engine/client/client.ts";
import type { NodeLabels } from "../../../engine/model/jobs/constraints.ts";
import { machineName, offersAccount } from "../../../engine/model/jobs/here.ts";
import { canStopEachOther, machineIdentity } from "../../../engine/model/node/machine-id.ts";
import type { NodeConfig } from "../../../engine/model/node/node-config.ts";
import { ACCOUNT_SYNTAX } from "../../agent/settings/account-flags.ts";
import { orFail } from "../../cli/nl-failure.ts";

/** The user who adds a host, and the nodes that already run that user's jobs with `here`. */
export type AddingUser = {
  readonly user: string;
  readonly nodes: readonly { readonly machine: string; readonly labels: NodeLabels }[];
};

type Host = {
  readonly config: Pick<NodeConfig, "profile" | "permissions">;
  /** Null if the account has no name. */
  readonly login: { readonly name: string; readonly uid: number } | null;
  readonly labels: NodeLabels;
};

/** `account` is a value of `--account`. */
export type DefaultAccount = { readonly account?: string; readonly warning?: string };

export async function readCaller(client: Client): Promise<AddingUser> {
  const { user } = orFail(await client.whoAmI());
  const nodes = orFail(await client.listNodes())
    .nodes.filter((node) => offersAccount(node, `user/${user}`))
    .map(({ labels }) => ({ machine: machineName(labels), labels: machineIdentity(labels) }));
  return { user, nodes };
}

/**
 * Whether a new node runs the caller's jobs with `here` as the SSH login.
 *
 * Invariants: it grants nothing new, because the node's own account needs the admin role, and the
 * caller can log in as it. A job that names another node's machine does not move because of it.
 *
 * Example: ann adds me@box, and gets `--account ann=me`. If her own machine is also named box, her
 * jobs would alternate between the two, so she gets a warning instead.
 */
export function defaultAccount({ user, nodes }: AddingUser, host: Host): DefaultAccount {
  const { login, config } = host;
  const { accounts, machine } = config.permissions;
  if (login === null || login.uid === 0) return {};
  if (config.profile !== "development" || accounts.length > 0) return {};
  const account = `${user}=${login.name}`;
  // The node would not start with a name that the flag rejects, such as DOMAIN\user.
  if (!ACCOUNT_SYNTAX.test(account)) return {};
  const namesakes = nodes.filter((node) => node.machine === machine);
  if (namesakes.every((node) => canStopEachOther(node, host))) return { account };
  return {
    warning: `it runs no jobs with here, because another node has the host name ${machine}; remove that node if this host replaces it, or rename the host; then repeat this command with --account ${account}`,
  };
}
