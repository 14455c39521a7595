import type { Client } from "../../engine/client/client.ts";
import {
  RESOURCE_AMOUNT_MAX,
  resourceNameError,
} from "../../engine/documents/jobs/resource-rules.ts";
import { specError } from "../../engine/documents/jobs/spec-error.ts";
import type { ResourceDocument } from "../../engine/documents/resource-document.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { orFail } from "../cli/nl-failure.ts";
import { type DesiredResource, type Section, withOwner } from "./desired-resource.ts";

/** By node; the key of the cluster's amount is empty. */
type Amounts = ReadonlyMap<string, number>;

const SHAPE = `must be an amount from 0 to ${RESOURCE_AMOUNT_MAX}, or a mapping with cluster, nodes or both`;

/** `db: 10`, or `licence: {cluster: 6, nodes: {n1: 4, "*": 1}}`. */
export const namedResources: Section = {
  noun: "resource",
  isShared: true,
  read: async (name, value) => {
    const { resourceDocument } = await import("../../engine/documents/resource-document.ts");
    const parsed = resourceDocument.safeParse(value);
    const amounts = parsed.success ? amountsOf(parsed.data) : new Map();
    const wrongName = resourceNameError(name);
    if (amounts.size > 0 && wrongName === null) return ok(desiredFor(name, amounts));
    const error = specError("", wrongName ?? SHAPE, "db: 10, or licence: {nodes: {n1: 4}}");
    return err({ kind: "written", path: [], cause: error });
  },
  list: async (client) => orFail(await client.listResources()).resources.map(withOwner),
  describe: async (client, name) => ({
    fields: fieldsOf(await storedAmounts(client, name)),
    loses: ["its amounts (jobs that reserve it will wait)"],
  }),
  remove: async (client, name) => {
    orFail(await client.setResource({ name, changes: [], replace: true, dryRun: false }));
  },
};

function amountsOf(written: ResourceDocument): Amounts {
  const { cluster, nodes = {} } = typeof written === "number" ? { cluster: written } : written;
  return new Map(Object.entries({ ...(cluster === undefined ? {} : { "": cluster }), ...nodes }));
}

async function storedAmounts(client: Client, name: string): Promise<Amounts> {
  const { resources } = orFail(await client.listResources());
  const stored = resources.find((one) => one.name === name)?.amounts ?? [];
  return new Map(stored.map(({ node, amount }) => [node, amount]));
}

const fieldsOf = (amounts: Amounts): Readonly<Record<string, number>> =>
  Object.fromEntries(
    [...amounts].map(([node, amount]) => [node === "" ? "cluster" : `nodes.${node}`, amount]),
  );

function desiredFor(name: string, amounts: Amounts): DesiredResource {
  const changes = [...amounts].map(([node, amount]) => ({ node, amount }));
  const ofNodes = changes.filter(({ node }) => node !== "").map(({ amount }) => amount);
  const amountMax = Math.min(
    amounts.get("") ?? Infinity,
    ofNodes.length === 0 ? Infinity : Math.max(...ofNodes),
  );
  const request = { name, changes, replace: true };
  return {
    plan: async (client, { stored }) => {
      orFail(await client.setResource({ ...request, dryRun: true }));
      const after = fieldsOf(amounts);
      if (stored === undefined)
        return { change: "created", fields: [], note: "", after: () => after, amountMax };
      const before = fieldsOf(await storedAmounts(client, name));
      const fields = Object.keys({ ...before, ...after }).filter(
        (one) => before[one] !== after[one],
      );
      return {
        change: fields.length === 0 ? "same" : "changed",
        fields,
        note: "",
        after: () => after,
        amountMax,
      };
    },
    apply: async (client, { project, takeOver }) => {
      orFail(await client.setResource({ ...request, dryRun: false, project, takeOver }));
      return [];
    },
  };
}
