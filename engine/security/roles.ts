import type { Principal, Role } from "./identity.ts";

/**
 * What a role may do with an operation; `own` = only on jobs that this user submitted, and for a node
 * only on itself and the attempts that are assigned to it.
 */
export type Access = "all" | "own" | "none";

export type Grants = Partial<Record<Role | "server" | "worker", Exclude<Access, "none">>>;

const SERVERS: Grants = { server: "all" };
const NODES: Grants = { server: "all", worker: "all" };
const ITSELF: Grants = { server: "own", worker: "own" };
const EVERYONE: Grants = { admin: "all", operator: "all", submitter: "all", viewer: "all" };
const SUBMITTERS: Grants = { admin: "all", operator: "all", submitter: "all" };
const OWNERS: Grants = { admin: "all", operator: "all", submitter: "own" };
/** Administrators: anybody's. Viewers submit nothing that could have one. */
const SECRET_OWNERS: Grants = { admin: "all", operator: "own", submitter: "own" };
const OWN_NAME: Grants = { admin: "all", operator: "own", submitter: "own", viewer: "own" };
const OPERATORS: Grants = { admin: "all", operator: "all" };
/** A node that is told to end drains first. */
const OPERATORS_AND_ITSELF: Grants = { ...OPERATORS, ...ITSELF };
const ADMINS: Grants = { admin: "all" };
const NOBODY: Grants = {};

/**
 * The one table of who may do what, by gRPC method; REST and the other translations use the same
 * rows. What is not here is denied, and a test fails when a method of `proto/nl/v1` is missing.
 */
const GRANTS: Readonly<Record<string, Grants>> = {
  // Each of the calls inside is judged by its own row.
  "Calls.Many": EVERYONE,
  "Calls.WaitAny": EVERYONE,
  "Jobs.SubmitJob": SUBMITTERS,
  "Jobs.SubmitJobs": SUBMITTERS,
  "Jobs.SubmitStream": SUBMITTERS,
  "Jobs.SubmitNewer": SUBMITTERS,
  "Jobs.PutUpload": SUBMITTERS,
  "Jobs.GetJob": EVERYONE,
  "Jobs.ListJobs": EVERYONE,
  "Jobs.WaitJob": EVERYONE,
  "Jobs.CancelJob": OWNERS,
  "Jobs.RemoveJob": OWNERS,
  "Jobs.HoldJob": OWNERS,
  "Jobs.ReleaseJob": OWNERS,
  "Jobs.RerunJob": OWNERS,
  "Jobs.DropDeadLetters": OWNERS,
  // Output may hold what the job was trusted with: a viewer does not see it.
  "Jobs.ReadOutput": OWNERS,
  "Jobs.ReadArtifacts": OWNERS,
  "Jobs.WriteInput": OWNERS,
  "Jobs.SignalJob": OWNERS,
  // A program beside a job reads the secrets that its owner trusts it with.
  "Programs.Exchange": SECRET_OWNERS,
  "Shares.ListUsage": EVERYONE,
  "Shares.ListQuotas": EVERYONE,
  "Shares.SetQuota": OPERATORS,
  "Flows.SubmitFlow": SUBMITTERS,
  "Flows.ListFlows": EVERYONE,
  "Flows.GetFlow": EVERYONE,
  "Flows.RerunFlow": OWNERS,
  "Queue.ListQueue": EVERYONE,
  "Queue.ExplainJob": EVERYONE,
  "Nodes.ListNodes": { ...EVERYONE, ...NODES },
  "Nodes.DrainNode": OPERATORS_AND_ITSELF,
  "Nodes.UndrainNode": OPERATORS_AND_ITSELF,
  // Nodes, too: for what works on the data of one that is stopped, and asks the others first.
  "Cluster.GetStatus": { ...EVERYONE, ...NODES },
  // What only the leader knows, fetched by the other nodes.
  "Cluster.GetDigest": SERVERS,
  "Cluster.TransferLeader": ADMINS,
  "Cluster.ListMembers": EVERYONE,
  "Cluster.CreateJoinToken": ADMINS,
  "Cluster.RevokeJoinToken": ADMINS,
  // The listener that nodes join at has checked the token; the leader does it again.
  "Cluster.Join": SERVERS,
  "Cluster.PromoteMember": ADMINS,
  "Cluster.RemoveMember": ADMINS,
  // Raw entries hold every job's specification.
  "Cluster.ListLog": ADMINS,
  "Cluster.SaveSnapshot": ADMINS,
  "Watch.Watch": EVERYONE,
  // Whom a token may name is checked as well: nobody gets more by it than they have.
  "Access.CreateToken": EVERYONE,
  "Access.CreateLogin": EVERYONE,
  "Secrets.SetSecret": SECRET_OWNERS,
  "Secrets.ListSecrets": SECRET_OWNERS,
  "Secrets.RemoveSecret": SECRET_OWNERS,
  // Other people submit jobs by them.
  "Templates.PutTemplate": OPERATORS,
  "Templates.RemoveTemplate": OPERATORS,
  "Templates.GetTemplate": EVERYONE,
  "Templates.ListTemplates": EVERYONE,
  "Templates.RenderTemplate": SUBMITTERS,
  // An administrator may change the times of another user's schedule, but not its jobs.
  "Schedules.PutSchedule": SECRET_OWNERS,
  "Schedules.ListSchedules": EVERYONE,
  "Schedules.GetSchedule": EVERYONE,
  "Schedules.RemoveSchedule": OWNERS,
  "Schedules.PauseSchedule": OWNERS,
  "Schedules.RunSchedule": OWNERS,
  "Access.WhoAmI": EVERYONE,
  "Access.IssueCertificate": ADMINS,
  // For oneself, by a certificate that is still good: a token opens none.
  "Access.RenewCertificate": EVERYONE,
  // For oneself, by what an issuer says: a certificate of the cluster's own opens no other.
  "Access.LogIn": EVERYONE,
  // Own: a token only itself; a certificate those of its user that are no stronger.
  "Access.ListCredentials": OWN_NAME,
  "Access.RevokeCredential": OWN_NAME,
  "Access.ListUsers": OPERATORS,
  "Access.SetUser": ADMINS,
  "Access.RemoveUser": ADMINS,
  // The leader, too, which changes the authority of all.
  "Upkeep.RenewNode": { ...ADMINS, ...SERVERS, worker: "own" },
  "Upkeep.RotateAuthority": ADMINS,
  "Upkeep.ReloadSettings": ADMINS,
  "Upkeep.HoldAuthorities": SERVERS,
  "Worker.Heartbeat": ITSELF,
  "Worker.Report": ITSELF,
  "Worker.Register": ITSELF,
  "Hosts.HoldTasks": ITSELF,
  "Worker.ReadLocalOutput": SERVERS,
  "Worker.ReadLocalArtifacts": SERVERS,
  "Worker.ReadUpload": { ...SERVERS, worker: "own" },
  // Whoever relays can speak for every user.
  "Forward.Call": SERVERS,
  // Served on a 0600 unix socket only, whose mode is the check; never on the mTLS port.
  "TaskHost.Hello": NOBODY,
  "TaskHost.Start": NOBODY,
  "TaskHost.Stop": NOBODY,
  "TaskHost.Decline": NOBODY,
  "TaskHost.Remove": NOBODY,
  "TaskHost.WatchTasks": NOBODY,
  "TaskHost.RenewLease": NOBODY,
  "TaskHost.ReadOutput": NOBODY,
  "TaskHost.WriteInput": NOBODY,
  "TaskHost.Signal": NOBODY,
  "TaskHost.Exchange": NOBODY,
  "TaskHost.Shutdown": NOBODY,
};

/** For the manual and the tests. */
export const TABLE: readonly { readonly operation: string; readonly grants: Grants }[] =
  Object.entries(GRANTS).map(([operation, grants]) => ({ operation, grants }));

/** The same rows by the full name of their method, such as `/nl.v1.Jobs/SubmitJob`. */
const BY_METHOD: ReadonlyMap<string, Grants> = new Map(
  Object.entries(GRANTS).map(([row, grants]) => [`/nl.v1.${row.replace(".", "/")}`, grants]),
);

export const hasRow = (method: string): boolean => BY_METHOD.has(method);

/** How far `principal` may go with a full gRPC method name. Unknown methods: `none`. */
export function accessOf(principal: Principal, method: string): Access {
  return BY_METHOD.get(method)?.[columnOf(principal)] ?? "none";
}

function columnOf(principal: Principal): keyof Grants {
  if (principal.kind === "user") return principal.role;
  return principal.isWorker === true ? "worker" : "server";
}

/** Whether `principal` may call the method at all; `own` must still be checked on the job. */
export const mayCall = (principal: Principal, method: string): boolean =>
  accessOf(principal, method) !== "none";
