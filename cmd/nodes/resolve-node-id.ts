import type { Client } from "../../engine/client/client.ts";
import { namedNode } from "../../engine/model/node/named-node.ts";
import { orFail } from "../cli/nl-failure.ts";

/**
 * The id for a node's id or host name. An unknown name is returned unchanged, for a call that
 * explains it: it may be that of a node that is joining or has left.
 */
export async function resolveNodeId(
  client: Pick<Client, "listNodes">,
  name: string,
): Promise<string> {
  if (name === "") return name;
  const found = namedNode(orFail(await client.listNodes()).nodes, name);
  return !found.ok && found.error.code === "not_found" ? name : orFail(found).id;
}
