import { group, type NlGroup, type OtherWords } from "./command.ts";

/** Verbs that users expect in these groups, but that belong to other commands. */
const SCHEDULE_WORDS: OtherWords = {
  guesses: { add: "nl apply", apply: "nl apply", create: "nl apply", set: "nl apply" },
};
const NODE_WORDS: OtherWords = {
  guesses: {
    add: "nl cluster join",
    join: "nl cluster join",
    drain: "nl drain",
    undrain: "nl undrain",
    rm: "nl cluster leave",
    remove: "nl cluster leave",
    stop: "kill",
  },
};

const WORDS: OtherWords = {
  aliases: { list: "ps", kill: "cancel", server: "agent" },
  guesses: {
    jobs: "ps",
    ls: "ps",
    nodes: "node ls",
    start: "up",
    create: "submit",
    stop: "cancel",
    shell: "exec",
    log: "logs",
    tail: "logs",
    attach: "logs",
    cron: "schedule",
    crontab: "schedule",
    retry: "rerun",
    watch: "top",
    leader: "cluster status",
    transfer: "transfer-leader",
    backup: "snapshot save",
    restore: "snapshot restore",
  },
};

/** The command tree. Subcommands are lazy, so only the command that runs is loaded. */
export const tree: NlGroup = group(
  {
    meta: { name: "nl", description: "nl: a terminal-first distributed job scheduler" },
    subCommands: {
      up: async () => (await import("./commands/up.ts")).up,
      down: async () => (await import("./commands/down.ts")).down,
      status: async () => (await import("./commands/status.ts")).status,
      top: async () => (await import("./commands/top.ts")).top,
      run: async () => (await import("./commands/run.ts")).run,
      submit: async () => (await import("./commands/submit.ts")).submit,
      apply: async () => (await import("./commands/apply.ts")).apply,
      schedule: () =>
        group(
          {
            meta: { name: "schedule", description: "Manage schedules (cron jobs)" },
            subCommands: {
              ls: async () => (await import("./commands/schedule-ls.ts")).scheduleLs,
              get: async () => (await import("./commands/schedule-get.ts")).scheduleGet,
              next: async () => (await import("./commands/schedule-next.ts")).scheduleNext,
              history: async () => (await import("./commands/schedule-history.ts")).scheduleHistory,
              run: async () => (await import("./commands/schedule-run.ts")).scheduleRun,
              pause: async () => (await import("./commands/schedule-pause.ts")).schedulePause,
              resume: async () => (await import("./commands/schedule-pause.ts")).scheduleResume,
              rm: async () => (await import("./commands/schedule-rm.ts")).scheduleRm,
              import: async () => (await import("./commands/schedule-import.ts")).scheduleImport,
            },
          },
          SCHEDULE_WORDS,
        ),
      ps: async () => (await import("./commands/ps.ts")).ps,
      queue: async () => (await import("./commands/queue.ts")).queue,
      explain: async () => (await import("./commands/explain.ts")).explain,
      inspect: async () => (await import("./commands/inspect.ts")).inspect,
      logs: async () => (await import("./commands/logs.ts")).logs,
      result: async () => (await import("./commands/result.ts")).result,
      cp: async () => (await import("./commands/cp.ts")).cp,
      wait: async () => (await import("./commands/wait.ts")).wait,
      cancel: async () => (await import("./commands/cancel.ts")).cancel,
      exec: async () => (await import("./commands/exec.ts")).exec,
      signal: async () => (await import("./commands/signal.ts")).signal,
      rm: async () => (await import("./commands/rm.ts")).rm,
      rerun: async () => (await import("./commands/rerun.ts")).rerun,
      hold: async () => (await import("./commands/hold.ts")).hold,
      release: async () => (await import("./commands/hold.ts")).release,
      flow: () =>
        group({
          meta: { name: "flow", description: "Run and manage flows of dependent jobs" },
          subCommands: {
            run: async () => (await import("./commands/flow.ts")).flowRun,
            ls: async () => (await import("./commands/flow.ts")).flowLs,
            show: async () => (await import("./commands/flow.ts")).flowShow,
            cancel: async () => (await import("./commands/flow.ts")).flowCancel,
            rerun: async () => (await import("./commands/flow.ts")).flowRerun,
          },
        }),
      dlq: () =>
        group({
          meta: { name: "dlq", description: "Manage failed jobs in the dead-letter queue" },
          subCommands: {
            ls: async () => (await import("./commands/dlq.ts")).dlqLs,
            get: async () => (await import("./commands/dlq.ts")).dlqGet,
            retry: async () => (await import("./commands/dlq.ts")).dlqRetry,
            drop: async () => (await import("./commands/dlq.ts")).dlqDrop,
          },
        }),
      job: () =>
        group({
          meta: {
            name: "job",
            hidden: true,
            description: "Manage jobs with nomad-lite commands (nl help nomad-lite)",
          },
          subCommands: {
            submit: async () => (await import("./commands/job.ts")).jobSubmit,
            status: async () => (await import("./commands/inspect.ts")).inspect,
            list: async () => (await import("./commands/job.ts")).jobList,
            cancel: async () => (await import("./commands/cancel.ts")).cancel,
          },
        }),
      node: () =>
        group(
          {
            meta: { name: "node", description: "List nodes; kill or start local ones" },
            subCommands: {
              ls: async () => (await import("./commands/node-ls.ts")).nodeLs,
              kill: async () => (await import("./commands/node-kill.ts")).nodeKill,
              start: async () => (await import("./commands/node-start.ts")).nodeStart,
            },
          },
          NODE_WORDS,
        ),
      drain: async () => (await import("./commands/drain.ts")).drain,
      undrain: async () => (await import("./commands/undrain.ts")).undrain,
      cluster: () =>
        group({
          meta: { name: "cluster", description: "Manage cluster membership and the Raft log" },
          subCommands: {
            status: async () => (await import("./commands/cluster-status.ts")).clusterStatus,
            members: async () => (await import("./commands/cluster-members.ts")).clusterMembers,
            init: async () => (await import("./commands/cluster-init.ts")).clusterInit,
            join: async () => (await import("./commands/cluster-join.ts")).clusterJoin,
            leave: async () => (await import("./commands/cluster-leave.ts")).clusterLeave,
            promote: async () => (await import("./commands/cluster-promote.ts")).clusterPromote,
            log: async () => (await import("./commands/cluster-log.ts")).clusterLog,
            repair: async () => (await import("./commands/cluster-repair.ts")).clusterRepair,
            recover: async () => (await import("./commands/cluster-recover.ts")).clusterRecover,
          },
        }),
      "transfer-leader": async () => (await import("./commands/transfer-leader.ts")).transferLeader,
      snapshot: () =>
        group({
          meta: { name: "snapshot", description: "Back up and restore the cluster state" },
          subCommands: {
            save: async () => (await import("./commands/snapshot-save.ts")).snapshotSave,
            inspect: async () => (await import("./commands/snapshot-inspect.ts")).snapshotInspect,
            restore: async () => (await import("./commands/snapshot-restore.ts")).snapshotRestore,
          },
        }),
      certs: () =>
        group({
          meta: { name: "certs", description: "Manage node and user certificates" },
          subCommands: {
            init: async () => (await import("./commands/certs-init.ts")).certsInit,
            issue: async () => (await import("./commands/certs-issue.ts")).certsIssue,
            show: async () => (await import("./commands/certs-show.ts")).certsShow,
            rotate: async () => (await import("./commands/certs-rotate.ts")).certsRotate,
            ls: async () => (await import("./commands/certs-ls.ts")).certsLs,
            revoke: async () => (await import("./commands/certs-revoke.ts")).certsRevoke,
          },
        }),
      token: () =>
        group({
          meta: { name: "token", description: "Manage API tokens" },
          subCommands: {
            create: async () => (await import("./commands/token-create.ts")).tokenCreate,
            ls: async () => (await import("./commands/token-ls.ts")).tokenLs,
            revoke: async () => (await import("./commands/token-revoke.ts")).tokenRevoke,
          },
        }),
      secret: () =>
        group({
          meta: { name: "secret", description: "Manage secrets for jobs" },
          subCommands: {
            set: async () => (await import("./commands/secret-set.ts")).secretSet,
            ls: async () => (await import("./commands/secret-ls.ts")).secretLs,
            rm: async () => (await import("./commands/secret-rm.ts")).secretRm,
          },
        }),
      template: () =>
        group({
          meta: { name: "template", description: "Manage job templates (nl submit --type)" },
          subCommands: {
            ls: async () => (await import("./commands/template-ls.ts")).templateLs,
            get: async () => (await import("./commands/template-get.ts")).templateGet,
            apply: async () => (await import("./commands/template-apply.ts")).templateApply,
            render: async () => (await import("./commands/template-render.ts")).templateRender,
            rm: async () => (await import("./commands/template-rm.ts")).templateRm,
          },
        }),
      usage: async () => (await import("./commands/usage.ts")).usage,
      quota: () =>
        group({
          meta: { name: "quota", description: "Manage resource quotas" },
          subCommands: {
            ls: async () => (await import("./commands/quota.ts")).quotaLs,
            set: async () => (await import("./commands/quota.ts")).quotaSet,
            rm: async () => (await import("./commands/quota.ts")).quotaRm,
          },
        }),
      config: () =>
        group({
          meta: { name: "config", description: "Show, validate and reload node configuration" },
          subCommands: {
            show: async () => (await import("./commands/config-show.ts")).configShow,
            validate: async () => (await import("./commands/config-validate.ts")).configValidate,
            reload: async () => (await import("./commands/config-reload.ts")).configReload,
          },
        }),
      user: () =>
        group({
          meta: { name: "user", description: "Manage users and their roles" },
          subCommands: {
            ls: async () => (await import("./commands/user-ls.ts")).userLs,
            set: async () => (await import("./commands/user-set.ts")).userSet,
            disable: async () => (await import("./commands/user-disable.ts")).userDisable,
            enable: async () => (await import("./commands/user-disable.ts")).userEnable,
            rm: async () => (await import("./commands/user-rm.ts")).userRm,
          },
        }),
      audit: () =>
        group({
          meta: { name: "audit", description: "Read and verify the audit log" },
          subCommands: {
            tail: async () => (await import("./commands/audit-tail.ts")).auditTail,
            verify: async () => (await import("./commands/audit-verify.ts")).auditVerify,
          },
        }),
      context: () =>
        group({
          meta: { name: "context", description: "Name clusters and switch between them" },
          subCommands: {
            ls: async () => (await import("./commands/context.ts")).contextLs,
            use: async () => (await import("./commands/context.ts")).contextUse,
            add: async () => (await import("./commands/context.ts")).contextAdd,
            rm: async () => (await import("./commands/context.ts")).contextRm,
            current: async () => (await import("./commands/context.ts")).contextCurrent,
          },
        }),
      login: async () => (await import("./commands/login.ts")).login,
      whoami: async () => (await import("./commands/whoami.ts")).whoami,
      ui: async () => (await import("./commands/ui.ts")).ui,
      doctor: async () => (await import("./commands/doctor.ts")).doctor,
      service: () =>
        group({
          meta: { name: "service", description: "Install a node as a system service" },
          subCommands: {
            install: async () => (await import("./commands/service-install.ts")).serviceInstall,
          },
        }),
      agent: async () => (await import("./commands/agent.ts")).agent,
      "task-host": async () => (await import("./commands/task-host.ts")).taskHost,
      completion: async () => (await import("./commands/completion.ts")).completion,
      complete: async () => (await import("./commands/complete.ts")).completeIn(tree),
      version: async () => (await import("./commands/version.ts")).version,
    },
  },
  WORDS,
);
