import type { QuotaInfo } from "../../engine/client/client.ts";
import { type Args, firstArgument, integerFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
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
  run: usingClient(async (client, { args, world }) => {
    const { quotas } = orFail(await client.listQuotas());
    printRows(quotas, PRINTING, { args, world });
  }),
});

const LIMITS = { min: 0, max: LIMIT_MAX };

const QUOTA_SET_FLAGS = {
  running: integerFlag("Maximum running jobs; 0 for no limit", LIMITS),
  jobs: integerFlag("Maximum unfinished jobs; 0 for no limit", LIMITS),
  share: integerFlag("Fair-share weight when the cluster is full; 0 for none", LIMITS),
};

type QuotaSetArgs = Args<typeof QUOTA_SET_FLAGS>;

export const quotaSet = command({
  name: "set",
  summary: "Set the quota of a user, a project, or all users (*)",
  operation: "Shares.SetQuota",
  examples: [
    "nl quota set alice --running 20",
    "nl quota set '*' --jobs 10000 --share 1",
    "nl quota set project=web --running 8",
  ],
  args: QUOTA_SET_FLAGS,
  positionals: { name: "USER", min: 1, max: 1 },
  run: (args, world) => {
    const user = firstArgument(args);
    readLimits(args, undefined);
    return withClient({ args, world }, async (client) => {
      const { quotas } = orFail(await client.listQuotas());
      const known = quotas.find((one) => one.user === user && one.isOwn);
      const limits = readLimits(args, known);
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
export function readLimits(args: QuotaSetArgs, known: Limits | undefined): Limits {
  const { running, jobs, share } = args;
  if ((running ?? jobs ?? share) === undefined) {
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
  run: usingClient(async (client, { args, world }) => {
    const user = firstArgument(args);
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
