import type { Client } from "../../engine/client/client.ts";
import { command, switchFlag, valueFlag } from "../cli/command.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import { withClient } from "../connection/with-client.ts";
import { warnUnlessAtBoot } from "../dev-cluster/at-boot/boot-state.ts";
import { isForPeople, outputFormat, type Printing, printRows } from "../print/print.ts";
import type { ApplyOptions, Change } from "./desired-resource.ts";
import { type NamedResource, readDesiredResources } from "./read-file.ts";
import { SECTIONS } from "./sections.ts";

/** The planned change to one resource, and how to apply it. */
type Step = Change & {
  readonly kind: string;
  readonly name: string;
  readonly take: (client: Client) => Promise<void>;
};

export const apply = command({
  name: "apply",
  summary: "Create or update schedules, templates and named resources from a file",
  operation: {
    "(schedules)": "Schedules.PutSchedule",
    "(templates)": "Templates.PutTemplate",
    "--take-over": "Schedules.RemoveSchedule",
  },
  examples: ["nl apply -f jobs.yaml", "nl apply -f jobs.yaml --dry-run"],
  foreign: { "--here": "in the file, write here: ." },
  args: {
    file: valueFlag(
      "FILE|-",
      "YAML or JSON file to apply, or - for standard input (nl help schedules)",
      "f",
    ),
    "dry-run": switchFlag("Show the changes without applying them"),
    "take-over": switchFlag("Replace schedules of other users and become their owner (operators)"),
    prune: switchFlag("Remove your resources that are not in the file"),
  },
  positionals: { name: "FILE", min: 0, max: 1 },
  run: async (invocation, world) => {
    const [word = null] = invocation.positionals;
    const file = invocation.text("file") ?? word;
    if (word !== null && word !== file)
      throw new UsageError("more than one file specified", "apply one file at a time");
    if (file === null) throw new UsageError("no file specified", "nl apply -f jobs.yaml");
    const format = outputFormat(invocation);
    const { resources, uploads } = await readDesiredResources(file, { invocation, world });
    return withClient({ invocation, world }, async (client) => {
      const steps = [
        ...(await planned(client, resources, { takeOver: invocation.isSet("take-over") })),
        ...(invocation.isSet("prune") ? await pruned(client, resources) : []),
      ];
      const print = (rows: readonly Step[]) => printRows(rows, PRINTING, { invocation, world });
      if (invocation.isSet("dry-run")) {
        print(steps);
        return 0;
      }
      // Send uploads even if nothing changes: the nodes that stored them may be gone.
      await uploads.send(client);
      await takeAll(client, steps, print);
      const changes = steps.filter(({ change }) => change !== "same");
      const done = changes.length === 0 ? "nothing to change" : `${changes.length} changed`;
      if (isForPeople(format)) world.err(`${done}\n`);
      const isNewSchedule = ({ kind, change }: Step) => kind === "schedule" && change === "created";
      if (steps.some(isNewSchedule)) warnUnlessAtBoot({ invocation, world });
      return 0;
    });
  },
});

/** Prints only what has happened: the cluster may still reject a step that it accepted in the plan. */
async function takeAll(
  client: Client,
  steps: readonly Step[],
  print: (rows: readonly Step[]) => void,
): Promise<void> {
  const taken: Step[] = [];
  try {
    for (const step of steps) {
      if (step.change !== "same") await step.take(client);
      taken.push(step);
    }
  } catch (failure) {
    if (taken.length > 0) print(taken);
    throw failure;
  }
  print(taken);
}

/** The cluster validates every step before the first change is made. */
async function planned(
  client: Client,
  resources: readonly NamedResource[],
  options: ApplyOptions,
): Promise<readonly Step[]> {
  const steps: Step[] = [];
  for (const { section, name, resource } of resources) {
    const earlier = steps.filter(({ kind }) => kind === section.noun).map((step) => step.name);
    const together = resources.filter((one) => one.section === section).map((one) => one.name);
    steps.push({
      ...(await resource.plan(client, { ...options, together, planned: earlier })),
      kind: section.noun,
      name,
      take: () => resource.apply(client, { ...options, together }),
    });
  }
  return steps;
}

async function pruned(
  client: Client,
  resources: readonly NamedResource[],
): Promise<readonly Step[]> {
  const steps: Step[] = [];
  for (const section of SECTIONS.values()) {
    const wanted = resources.filter((one) => one.section === section);
    for (const name of await section.ownNames(client)) {
      if (wanted.some((one) => one.name === name)) continue;
      const dependent = wanted.find(({ resource }) => resource.needs?.includes(name));
      if (dependent !== undefined) {
        const message = `--prune would remove ${section.noun} ${name}, which ${dependent.name} needs`;
        throw nlFailure("wrong_state", message, `add ${name} to the file, or remove it from needs`);
      }
      const take = (): Promise<void> => section.remove(client, name);
      steps.push({ change: "removed", fields: [], note: "", kind: section.noun, name, take });
    }
  }
  return steps;
}

const PRINTING: Printing<Step> = {
  columns: [
    { title: "CHANGE", value: ({ change }) => (change === "same" ? "-" : change) },
    { title: "KIND", value: ({ kind }) => kind },
    { title: "NAME", value: ({ name }) => name },
    {
      title: "WHAT",
      value: ({ fields, note }) => [fields.join(" "), note].filter(Boolean).join("; "),
    },
  ],
  data: ({ kind, name, change, fields, previousOwner }) => ({
    kind,
    name,
    change,
    fields,
    ...(previousOwner && { previousOwner }),
  }),
  name: ({ name }) => name,
};
