/** `own`: only the caller's own objects; for a node, only itself and the attempts assigned to it. */
export type Access = "all" | "own" | "none";

/** The access of each user role and each kind of node. One that is not listed has none. */
export type Grants = Partial<Record<"admin" | "operator" | "submitter" | "viewer" | "server" | "worker", "all" | "own">>;

export type RestRoute = `${"GET" | "POST" | "DELETE"} /v1/${string}`;

export type Operation = {
  readonly roles: Grants;
  /** `leader`: other servers forward the call. `any`: the server that receives it. `task-host`: not part of the cluster API. */
  readonly runsOn: "leader" | "any" | "task-host";
  /**
   * Whether a client may retry when the outcome is unknown. `safe`: read-only. `idempotent`: a second call does no harm.
   * `never`: retried only after an error that proves that the call had no effect.
   */
  readonly retry: "safe" | "idempotent" | "never";
  /** Every REST route that calls the operation. A route requires the roles of all operations that list it. */
  readonly rest: readonly RestRoute[];
  /** Omitted for a unary call. */
  readonly stream?: "server" | "bidi";
  /** The largest request; `DEFAULT_REQUEST_BYTES` if omitted. */
  readonly limitBytes?: number;
  /** A long poll: it counts against the user's limit, and ends when the caller loses access. */
  readonly waits?: true;
};

export const DEFAULT_REQUEST_BYTES = 256 * 1024;
/** Leaves space for the forwarding envelope within the gRPC server's limit of 4 MiB. */
const BATCH_BYTES = 4 * 1024 * 1024 - 4 * 1024;
/** 1 MiB of data plus the other fields. */
const CHUNK_BYTES = 1024 * 1024 + 1024;
/** 1 MiB of input plus the command line. */
const EXEC_BYTES = 1024 * 1024 + 64 * 1024;
/** A schedule must fit in one log entry of 512 KiB. */
const SCHEDULE_BYTES = 480 * 1024;

const ADMINS: Grants = { admin: "all" };
const OPERATORS: Grants = { admin: "all", operator: "all" };
const SUBMITTERS: Grants = { admin: "all", operator: "all", submitter: "all" };
const USERS: Grants = { admin: "all", operator: "all", submitter: "all", viewer: "all" };
const OWNERS: Grants = { admin: "all", operator: "all", submitter: "own" };
/** For anything that exposes secrets: operators too are limited to their own. */
const OWNERS_OR_ADMINS: Grants = { admin: "all", operator: "own", submitter: "own" };
const OWN_USER: Grants = { admin: "all", operator: "own", submitter: "own", viewer: "own" };
const SERVERS: Grants = { server: "all" };
const OWN_NODE: Grants = { server: "own", worker: "own" };
const SERVERS_OR_OWN_NODE: Grants = { server: "all", worker: "own" };
const USERS_AND_NODES: Grants = { ...USERS, server: "all", worker: "all" };
const OPERATORS_OR_OWN_NODE: Grants = { ...OPERATORS, ...OWN_NODE };
const ADMINS_OR_NODES: Grants = { ...ADMINS, ...SERVERS_OR_OWN_NODE };

const TASK_HOST_ONLY: Operation = { roles: {}, runsOn: "task-host", retry: "never", rest: [] };

/**
 * Every RPC of `proto/nl/v1`, as `Service.Method`. Authorization, the gRPC server, the REST router, the OpenAPI document
 * and the client's retries all read this table. An RPC without a row is denied.
 *
 * The CLI loads this file at startup, so it imports nothing. biome.json allows it long lines, to keep one row per RPC.
 */
export const OPERATIONS: Readonly<Record<string, Operation>> = {
  "Jobs.SubmitJob": { roles: SUBMITTERS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/jobs"] },
  "Jobs.SubmitJobs": { roles: SUBMITTERS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/jobs"], limitBytes: BATCH_BYTES },
  "Jobs.SubmitStream": { roles: SUBMITTERS, runsOn: "any", retry: "idempotent", rest: ["POST /v1/jobs"], stream: "bidi" },
  "Jobs.SubmitNewer": { roles: SUBMITTERS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/jobs", "POST /v1/templates/{id}/jobs"], limitBytes: BATCH_BYTES },
  "Jobs.PutUpload": { roles: SUBMITTERS, runsOn: "any", retry: "idempotent", rest: ["POST /v1/uploads/{id}"], limitBytes: CHUNK_BYTES },
  "Jobs.GetJob": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/jobs/{id}"] },
  "Jobs.ListJobs": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/jobs"] },
  "Jobs.WaitJob": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/jobs/{id}/wait"], waits: true },
  // A retry would report "already finished"; the client resolves that case itself.
  "Jobs.CancelJob": { roles: OWNERS, runsOn: "leader", retry: "never", rest: ["POST /v1/jobs/{id}/cancel", "POST /v1/flows/{id}/cancel"] },
  "Jobs.RemoveJob": { roles: OWNERS, runsOn: "leader", retry: "idempotent", rest: ["DELETE /v1/jobs/{id}"] },
  "Jobs.HoldJob": { roles: OWNERS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/jobs/{id}/hold"] },
  "Jobs.ReleaseJob": { roles: OWNERS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/jobs/{id}/release"] },
  "Jobs.RerunJob": { roles: OWNERS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/jobs/{id}/rerun"] },
  "Jobs.DropDeadLetters": { roles: OWNERS, runsOn: "leader", retry: "idempotent", rest: ["DELETE /v1/dead-letters/{id}"], limitBytes: BATCH_BYTES },
  // Output and artifacts may contain secrets, so viewers cannot read them.
  "Jobs.ReadOutput": { roles: OWNERS, runsOn: "any", retry: "safe", rest: ["GET /v1/jobs/{id}/output"], stream: "server" },
  "Jobs.ReadArtifacts": { roles: OWNERS, runsOn: "any", retry: "safe", rest: ["GET /v1/jobs/{id}/artifacts", "GET /v1/jobs/{id}/artifacts/{path}"], stream: "server" },
  // A job may evaluate its input, which then has the rights of an exec session.
  "Jobs.WriteInput": { roles: OWNERS_OR_ADMINS, runsOn: "any", retry: "idempotent", rest: ["POST /v1/jobs/{id}/input"], limitBytes: CHUNK_BYTES, waits: true },
  "Jobs.SignalJob": { roles: OWNERS, runsOn: "any", retry: "never", rest: ["POST /v1/jobs/{id}/signal"] },
  // An exec session can read the job's secrets.
  "Programs.Exchange": { roles: OWNERS_OR_ADMINS, runsOn: "any", retry: "idempotent", rest: ["POST /v1/jobs/{id}/exec"], limitBytes: EXEC_BYTES, waits: true },

  // Each call in the batch is authorized and retried according to its own row.
  "Calls.Many": { roles: USERS, runsOn: "leader", retry: "never", rest: [], limitBytes: BATCH_BYTES },
  // REST clients use the event stream instead.
  "Calls.WaitAny": { roles: USERS, runsOn: "any", retry: "safe", rest: [], waits: true },
  "Calls.WaitElements": { roles: USERS, runsOn: "any", retry: "safe", rest: [], waits: true },
  "Queue.ListQueue": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/queue"] },
  "Queue.ExplainJob": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/jobs/{id}/explain"] },

  // These summarize only what `Jobs.ListJobs` and `Jobs.GetJob` show to every user.
  "History.GetHistory": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/history"] },
  "History.GetTimeline": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/timeline"] },
  "History.GetOverview": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/overview"] },
  "History.ListScheduleRuns": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/schedules/{id}/runs"] },

  "Flows.SubmitFlow": { roles: SUBMITTERS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/flows"], limitBytes: BATCH_BYTES },
  "Flows.ListFlows": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/flows"] },
  "Flows.GetFlow": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/flows/{id}", "POST /v1/flows/{id}/cancel"] },
  "Flows.RerunFlow": { roles: OWNERS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/flows/{id}/rerun"] },

  // An administrator may change the times of another user's schedule, but not its jobs.
  "Schedules.PutSchedule": { roles: OWNERS_OR_ADMINS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/schedules/{id}"], limitBytes: SCHEDULE_BYTES },
  "Schedules.ListSchedules": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/schedules"] },
  "Schedules.GetSchedule": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/schedules/{id}", "POST /v1/schedules/{id}/run"] },
  "Schedules.RemoveSchedule": { roles: OWNERS, runsOn: "leader", retry: "never", rest: ["DELETE /v1/schedules/{id}"] },
  "Schedules.PauseSchedule": { roles: OWNERS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/schedules/{id}/pause", "POST /v1/schedules/{id}/resume"] },
  "Schedules.RunSchedule": { roles: OWNERS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/schedules/{id}/run"] },
  "Schedules.BackfillSchedule": { roles: OWNERS_OR_ADMINS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/schedules/{id}/backfill"] },
  "Schedules.CancelBackfill": { roles: OWNERS, runsOn: "leader", retry: "idempotent", rest: ["DELETE /v1/schedules/{id}/backfill"] },

  // Operators only, because other users submit jobs from templates.
  "Templates.PutTemplate": { roles: OPERATORS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/templates/{id}"] },
  "Templates.RemoveTemplate": { roles: OPERATORS, runsOn: "leader", retry: "never", rest: ["DELETE /v1/templates/{id}"] },
  "Templates.GetTemplate": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/templates/{id}"] },
  "Templates.ListTemplates": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/templates"] },
  "Templates.RenderTemplate": { roles: SUBMITTERS, runsOn: "any", retry: "safe", rest: ["POST /v1/templates/{id}/jobs"] },

  "Secrets.SetSecret": { roles: OWNERS_OR_ADMINS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/secrets/{id}"] },
  "Secrets.ListSecrets": { roles: OWNERS_OR_ADMINS, runsOn: "any", retry: "safe", rest: ["GET /v1/secrets"] },
  "Secrets.RemoveSecret": { roles: OWNERS_OR_ADMINS, runsOn: "leader", retry: "never", rest: ["DELETE /v1/secrets/{id}"] },

  "Notifications.TestNotification": { roles: SUBMITTERS, runsOn: "leader", retry: "never", rest: ["POST /v1/notifications/test"] },

  "Shares.ListUsage": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/usage"] },
  "Shares.ListQuotas": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/quotas"] },
  "Shares.SetQuota": { roles: OPERATORS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/quotas/{id}"] },
  "Shares.ListResources": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/resources"] },
  "Shares.SetResource": { roles: OPERATORS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/resources/{id}"] },
  "Shares.GetJobDefaults": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/defaults"] },
  "Shares.SetJobDefaults": { roles: ADMINS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/defaults"] },

  // Offline tools query the cluster with the certificate of a stopped node.
  "Nodes.ListNodes": { roles: USERS_AND_NODES, runsOn: "any", retry: "safe", rest: ["GET /v1/nodes"] },
  "Nodes.GetLiveUsage": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/usage/live"] },
  "Nodes.ReadLocalUsage": { roles: SERVERS, runsOn: "any", retry: "safe", rest: [] },
  // A node drains itself before it shuts down.
  "Nodes.DrainNode": { roles: OPERATORS_OR_OWN_NODE, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/nodes/{id}/drain"] },
  "Nodes.UndrainNode": { roles: OPERATORS_OR_OWN_NODE, runsOn: "leader", retry: "never", rest: ["POST /v1/nodes/{id}/undrain"] },

  "Cluster.GetStatus": { roles: USERS_AND_NODES, runsOn: "any", retry: "safe", rest: ["GET /v1/status"] },
  // Followers fetch the status that only the leader has.
  "Cluster.GetDigest": { roles: SERVERS, runsOn: "leader", retry: "safe", rest: [] },
  "Cluster.TransferLeader": { roles: ADMINS, runsOn: "leader", retry: "never", rest: ["POST /v1/transfer-leader"] },
  "Cluster.ListMembers": { roles: USERS, runsOn: "leader", retry: "safe", rest: ["GET /v1/members"] },
  // Nobody can use a token whose response was lost, so a retry is harmless.
  "Cluster.CreateJoinToken": { roles: ADMINS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/join-tokens"] },
  "Cluster.RevokeJoinToken": { roles: ADMINS, runsOn: "leader", retry: "idempotent", rest: ["DELETE /v1/join-tokens/{id}"] },
  // Called by the HTTPS listener for /v1/join. The leader checks the join token again.
  "Cluster.Join": { roles: SERVERS, runsOn: "leader", retry: "never", rest: [] },
  "Cluster.PromoteMember": { roles: ADMINS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/members/{id}/promote"] },
  "Cluster.RemoveMember": { roles: ADMINS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/members/{id}/leave"] },
  // Log entries and snapshots contain every job spec.
  "Cluster.ListLog": { roles: ADMINS, runsOn: "any", retry: "safe", rest: ["GET /v1/log"] },
  "Cluster.SaveBackup": { roles: ADMINS, runsOn: "any", retry: "safe", rest: [], stream: "server" },
  "Cluster.SaveSnapshot": { roles: ADMINS, runsOn: "any", retry: "safe", rest: ["GET /v1/snapshot"], stream: "server" },
  "Watch.Watch": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/watch"], stream: "server" },

  // No REST route: a leaked token could otherwise renew itself forever. The handler also checks
  // that the new token grants no more than the caller has.
  "Access.CreateToken": { roles: USERS, runsOn: "leader", retry: "idempotent", rest: [] },
  // No REST route: an HTTP caller is already logged in.
  "Access.CreateLogin": { roles: USERS, runsOn: "any", retry: "idempotent", rest: [] },
  "Access.WhoAmI": { roles: USERS, runsOn: "any", retry: "safe", rest: ["GET /v1/whoami"] },
  // No REST routes: a token must not be exchanged for a certificate.
  "Access.IssueCertificate": { roles: ADMINS, runsOn: "leader", retry: "idempotent", rest: [] },
  "Access.RenewCertificate": { roles: USERS, runsOn: "leader", retry: "idempotent", rest: [] },
  // Requires a token from the identity provider, not a credential that the cluster issued.
  "Access.LogIn": { roles: USERS, runsOn: "leader", retry: "never", rest: ["POST /v1/login"] },
  // Own: a token sees only itself; a certificate sees those of its user with the same or a lower role.
  "Access.ListCredentials": { roles: OWN_USER, runsOn: "any", retry: "safe", rest: ["GET /v1/credentials"] },
  "Access.RevokeCredential": { roles: OWN_USER, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/credentials/revoke"] },
  "Access.ListUsers": { roles: OPERATORS, runsOn: "any", retry: "safe", rest: ["GET /v1/users"] },
  "Access.SetUser": { roles: ADMINS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/users/{id}"] },
  "Access.RemoveUser": { roles: ADMINS, runsOn: "leader", retry: "never", rest: ["DELETE /v1/users/{id}"] },

  // The leader calls this on every node during a CA rotation.
  "Upkeep.RenewNode": { roles: ADMINS_OR_NODES, runsOn: "any", retry: "idempotent", rest: ["POST /v1/nodes/{id}/renew"] },
  "Upkeep.RotateAuthority": { roles: ADMINS, runsOn: "leader", retry: "idempotent", rest: ["POST /v1/authority"] },
  "Upkeep.ReloadSettings": { roles: ADMINS, runsOn: "any", retry: "idempotent", rest: ["POST /v1/nodes/{id}/reload"] },
  "Upkeep.ReadSettings": { roles: SERVERS, runsOn: "any", retry: "safe", rest: [] },
  "Upkeep.HoldAuthorities": { roles: SERVERS, runsOn: "any", retry: "never", rest: [] },

  "Worker.Heartbeat": { roles: OWN_NODE, runsOn: "leader", retry: "never", rest: [] },
  "Worker.Report": { roles: OWN_NODE, runsOn: "leader", retry: "never", rest: [], limitBytes: BATCH_BYTES },
  "Worker.Register": { roles: OWN_NODE, runsOn: "leader", retry: "never", rest: [] },
  "Worker.ReadLocalOutput": { roles: SERVERS, runsOn: "any", retry: "safe", rest: [], stream: "server" },
  "Worker.ReadLocalArtifacts": { roles: SERVERS, runsOn: "any", retry: "safe", rest: [], stream: "server" },
  "Worker.ReadUpload": { roles: SERVERS_OR_OWN_NODE, runsOn: "any", retry: "safe", rest: [] },
  "Blobs.SyncBlobs": { roles: OWN_NODE, runsOn: "leader", retry: "never", rest: [], limitBytes: CHUNK_BYTES },
  "Blobs.GetInputs": { roles: SERVERS_OR_OWN_NODE, runsOn: "any", retry: "safe", rest: [] },
  "Blobs.ReadBlobs": { roles: SERVERS_OR_OWN_NODE, runsOn: "any", retry: "safe", rest: [] },
  "Hosts.HoldTasks": { roles: OWN_NODE, runsOn: "leader", retry: "never", rest: [], limitBytes: BATCH_BYTES },
  // The caller can impersonate every user.
  "Forward.Call": { roles: SERVERS, runsOn: "any", retry: "never", rest: [] },

  // Served only on a Unix socket with mode 0600, never on the mTLS port.
  "TaskHost.Hello": TASK_HOST_ONLY,
  "TaskHost.Start": TASK_HOST_ONLY,
  "TaskHost.Stop": TASK_HOST_ONLY,
  "TaskHost.Decline": TASK_HOST_ONLY,
  "TaskHost.Remove": TASK_HOST_ONLY,
  "TaskHost.WatchTasks": { ...TASK_HOST_ONLY, stream: "server" },
  "TaskHost.Session": { ...TASK_HOST_ONLY, stream: "bidi" },
  "TaskHost.RenewLease": TASK_HOST_ONLY,
  "TaskHost.ReadOutput": { ...TASK_HOST_ONLY, stream: "server" },
  "TaskHost.WriteInput": TASK_HOST_ONLY,
  "TaskHost.Signal": TASK_HOST_ONLY,
  "TaskHost.Exchange": TASK_HOST_ONLY,
  "TaskHost.ReadUsage": TASK_HOST_ONLY,
  "TaskHost.Shutdown": TASK_HOST_ONLY,
};

/** The same rows by gRPC path, such as `/nl.v1.Jobs/SubmitJob`. */
export const OPERATIONS_BY_PATH: ReadonlyMap<string, Operation> = new Map(
  Object.entries(OPERATIONS).map(([name, operation]) => [`/nl.v1.${name.replace(".", "/")}`, operation]),
);
