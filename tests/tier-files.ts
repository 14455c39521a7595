import type { Tier } from "./support/tier.ts";

/**
 * What a test needs decides its tier, and its time does not (tests/README.md). Its directory states
 * that need. A test in any other directory runs in the default tier.
 */
export const DIRECTORY_TIERS: Readonly<Record<string, Tier>> = {
  // Real nodes, or a real task host.
  "tests/cluster/": "ci",
  "tests/contracts/": "ci",
  "tests/faults/seeds.test.ts": "ci",
  // Root or other programs.
  "tests/integrations/": "release",
  "tests/systems/": "release",
  "tests/vm/": "release",
};

/** The files that run in another tier than their directory. `tiers.test.ts` has the conditions. */
export const TIER_FILES: Readonly<Record<Tier, readonly string[]>> = {
  default: [
    // They need one process.
    "tests/cluster/harness/free-ports.test.ts",
    "tests/contracts/blob-store.test.ts",
    "tests/contracts/corrupted-files.test.ts",
    "tests/contracts/log-store.test.ts",
    "tests/contracts/snapshot-link.test.ts",
    "tests/contracts/snapshot-store.test.ts",
    "tests/contracts/transport.test.ts",
    // Enough real nodes and tasks to cover every command and every guarantee.
    "tests/cluster/every-command.test.ts",
    "tests/cluster/leader-kills.test.ts",
    "tests/contracts/task-driver.test.ts",
    "tests/contracts/task-host.test.ts",
  ],
  ci: [
    // They start whole nodes with real sockets, and are not judges.
    "cmd/access/teams/team-use.test.ts",
    "cmd/apply/effects.test.ts",
    "cmd/apply/file-sets.test.ts",
    "cmd/apply/origins/origins.test.ts",
    "cmd/apply/prune.test.ts",
    "cmd/crontab/move-lines.test.ts",
    "cmd/crontab/sync.test.ts",
    "cmd/jobs/select/current-jobs.test.ts",
    "cmd/jobs/select/selection.test.ts",
    "cmd/ordinary-messages.test.ts",
    "cmd/schedules/changes/schedule-undo.test.ts",
    "cmd/schedules/choose-zone.test.ts",
    "cmd/schedules/edit/schedule-edit.test.ts",
    "cmd/schedules/schedule-add.test.ts",
    "cmd/schedules/schedule-export.test.ts",
    "cmd/schedules/schedule-parameters.test.ts",
    "cmd/schedules/schedule-pause.test.ts",
    "cmd/uploads/divided-uploads.test.ts",
    "engine/api/access/ownership.test.ts",
    "engine/api/access/rotate-authority.test.ts",
    "engine/api/compat/nomad-lite/nomad-lite.test.ts",
    "engine/schedules/api/hooks/webhooks.test.ts",
    "engine/api/http/web.test.ts",
    "engine/api/pipeline/live-failover.test.ts",
    "engine/api/quotas/user-limits.test.ts",
    "engine/api/reruns/operator-repair.test.ts",
    "engine/schedules/api/returned-schedule.test.ts",
    "tests/lineage/interfaces.test.ts",
    "tests/tables/controls.test.ts",
    // It mounts file systems as root.
    "tests/uploads/exact-work.test.ts",
    // Their programs read what an everyday change edits: pages, metrics, messages and the client.
    "tests/integrations/actionlint.test.ts",
    "tests/integrations/dashboard-sign-on.test.ts",
    "tests/integrations/gnu-parallel.test.ts",
    "tests/integrations/man-pages.test.ts",
    "tests/integrations/postfix.test.ts",
    "tests/integrations/promtool.test.ts",
    "tests/integrations/single-sign-on.test.ts",
    "tests/integrations/typescript-client.test.ts",
    "tests/integrations/uv.test.ts",
  ],
  // They need root, a browser, or the programs of earlier releases.
  release: [
    "tests/cluster/full-disk.test.ts",
    "tests/cluster/home-quota.test.ts",
    "tests/cluster/install.test.ts",
    "tests/cluster/late-address.test.ts",
    "tests/cluster/nat.test.ts",
    "tests/cluster/node-status.test.ts",
    "tests/cluster/own-accounts.test.ts",
    "tests/cluster/slow-links.test.ts",
    "tests/cluster/small-server-aged.test.ts",
    "tests/cluster/small-server-data.test.ts",
    "tests/cluster/small-server-tables.test.ts",
    "tests/cluster/small-server.test.ts",
    "tests/cluster/upgrade-aged.test.ts",
    "tests/cluster/upgrade-earlier.test.ts",
    "tests/cluster/worker-identity.test.ts",
  ],
};
