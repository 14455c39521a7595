import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Day } from "../calendar.ts";
import { type Appointment, check, type Workload, type Year } from "../year.ts";
import { USERS, type User } from "../year-cluster.ts";

const ROTATION_DAY = 3;
const AUTHORITY_CYCLES = 6;

/** The certificates of a node and a user are rotated every cycle, and the CA twice a year. */
export function certificates(year: Year): Workload {
  const { cluster } = year;
  let rotations = 0;
  const rotate = async (user: User, file: string, ...flags: readonly string[]): Promise<void> => {
    const before = readFileSync(file, "utf8");
    await cluster.nl(user, "certs", "rotate", "--yes", ...flags);
    cluster.closeClients();
    check(readFileSync(file, "utf8") !== before, `${file} has not changed`);
    rotations += 1;
  };
  const rotateUser = (user: User) => rotate(user, join(cluster.directoryOf(user), "client.pem"));
  const rotateLeaves = async ({ cycle }: Day): Promise<void> => {
    const id = cluster.nodeIds[cycle % cluster.nodeIds.length] ?? "";
    await rotate("admin", join(cluster.local.root, id, "certs/node.pem"), "--node", id);
    await rotateUser(USERS[cycle % USERS.length] ?? "ann");
  };
  const trusted = join(cluster.directoryOf("admin"), "ca.pem");
  const beginAuthority = async (): Promise<void> => {
    await rotate("admin", trusted, "--authority");
    for (const user of USERS) await rotateUser(user);
  };
  const finishAuthority = () => rotate("admin", trusted, "--authority", "--finish");

  const plan = (day: Day): readonly Appointment[] => {
    if (day.ofCycle === ROTATION_DAY) return [["16:00", () => rotateLeaves(day)]];
    if (day.cycle % AUTHORITY_CYCLES !== 0) return [];
    if (day.ofCycle === ROTATION_DAY + 20) return [["16:00", beginAuthority]];
    return day.ofCycle === ROTATION_DAY + 22 ? [["16:00", finishAuthority]] : [];
  };
  return { name: "certificates", plan, finish: () => `${rotations} rotations` };
}
