import type { QuotaInfo } from "../../engine/client/client.ts";
import { command, valueFlag } from "../cli/command.ts";
import type { Invocation } from "../cli/invocation.ts";
import { newNameNote, unknownUserWarnings, unknownWarning } from "../cli/name-notes.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import { usingClient, withClient } from "../connection/with-client.ts";
import { numeric, type Printing, printRows } from "../print/print.ts";

const LIMIT_MAX = 1_000_000;

export const quotaLs = command({
  name: "ls",
  summary: "List quotas and their current usage",
  operation: "Shares.ListQuotas",
  examples: ["nl quota ls"],
  run: usingClient(async (client, { invocation, world }) => {
    const { quotas } = orFail(await client.listQuotas());
    printRows(quotas, PRINTING, { invocation, world });
  }),
});

export const quotaSet = command({
  name: "set",
  summary: "Set the quota of a user, a project, or all users (*)",
  operation: "Shares.SetQuota",
  examples: [
    "nl quota set alice --running 20",
    "nl quota set '*' --jobs 10000 --share 1",
    "nl quota set project=web --running 8",
  ],
  args: {
    running: valueFlag("N", "Maximum running jobs; 0 for no limit"),
    jobs: valueFlag("N", "Maximum unfinished jobs; 0 for no limit"),
    share: valueFlag("N", "Fair-share weight when the cluster is full; 0 for none"),
  },
  positionals: { name: "USER", min: 1, max: 1 },
  run: (invocation, world) => {
    const user = invocation.first();
    readLimits(invocation, undefined);
    return withClient({ invocation, world }, async (client) => {
      const { quotas } = orFail(await client.listQuotas());
      const known = quotas.find((one) => one.user === user && one.isOwn);
      const limits = readLimits(invocation, known);
      const note = user.includes("=")
        ? newNameNote("the quota of", user, ownQuotas(quotas))
        : await unknownUserWarnings(client, [user]);
      const quota = { user, ...limits };
      orFail(await client.setQuota(quota));
      const { running, jobs, share } = limits;
      const words = `running ${formatLimit(running)}, jobs ${formatLimit(jobs)}, share ${formatLimit(share)}`;
      world.err(`quota of ${user}: ${words}\n${note}`);
    });
  },
});

type Limits = Pick<QuotaInfo, "running" | "jobs" | "share">;

/** Limits that are not specified keep their current value. */
export function readLimits(invocation: Invocation, known: Limits | undefined): Limits {
  const limit = (name: string) => invocation.integer(name, 0, LIMIT_MAX);
  const [running, jobs, share] = [limit("running"), limit("jobs"), limit("share")];
  if ((running ?? jobs ?? share) === null) {
    throw new UsageError("no limit specified", "--running N, --jobs N or --share N");
  }
  return {
    running: running ?? known?.running ?? 0,
    jobs: jobs ?? known?.jobs ?? 0,
    share: share ?? known?.share ?? 0,
  };
}

export const quotaRm = command({
  name: "rm",
  summary: "Remove the quota of a user or project",
  operation: "Shares.SetQuota",
  examples: ["nl quota rm alice"],
  positionals: { name: "USER", min: 1, max: 1 },
  run: usingClient(async (client, { invocation, world }) => {
    const user = invocation.first();
    const known = ownQuotas(orFail(await client.listQuotas()).quotas);
    const quota = { user, running: 0, jobs: 0, share: 0 };
    orFail(await client.setQuota(quota));
    world.err(`${user} has no quota\n${unknownWarning("quota of", user, known)}`);
  }),
});

const ownQuotas = (quotas: readonly QuotaInfo[]): readonly string[] =>
  quotas.filter(({ isOwn }) => isOwn).map(({ user }) => user);

const formatLimit = (limit: number): string => (limit === 0 ? "-" : `${limit}`);

/** The default quota (`*`) has no usage of its own. */
const used = ({ user }: QuotaInfo, now: number, limit: number): string =>
  user === "*" ? formatLimit(limit) : `${now}/${formatLimit(limit)}`;

const PRINTING: Printing<QuotaInfo> = {
  columns: [
    { title: "USER", value: ({ user }) => user, shrinks: true },
    numeric("RUNNING", (quota) => used(quota, quota.runningNow, quota.running)),
    numeric("JOBS", (quota) => used(quota, quota.jobsNow, quota.jobs)),
    numeric("SHARE", ({ share }) => formatLimit(share)),
  ],
  name: ({ user }) => user,
};
