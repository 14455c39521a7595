import { ABSENCE_MUTANTS } from "./absence-mutants.ts";
import { AHEAD_MUTANTS } from "./ahead-mutants.ts";
import { ALERT_MUTANTS } from "./alert-mutants.ts";
import { BOUND_MUTANTS } from "./bound-mutants.ts";
import { BUCKET_MUTANTS } from "./bucket-mutants.ts";
import { CARRY_MUTANTS } from "./carry-mutants.ts";
import { COPY_MUTANTS } from "./copy-mutants.ts";
import { DATA_MUTANTS } from "./data-mutants.ts";
import { DISK_MUTANTS } from "./disk-mutants.ts";
import { EFFECT_MUTANTS } from "./effect-mutants.ts";
import { FILE_MUTANTS } from "./file-mutants.ts";
import { HISTORY_MUTANTS } from "./history-mutants.ts";
import { LEASE_MUTANTS } from "./lease-mutants.ts";
import { MACHINE_MUTANTS } from "./machine-mutants.ts";
import { MEMORY_MUTANTS } from "./memory-mutants.ts";
import type { Mutant } from "./mutant.ts";
import { NODE_MUTANTS } from "./node-mutants.ts";
import { NOTIFICATION_MUTANTS } from "./notification-mutants.ts";
import { OLD_MUTANTS } from "./old-mutants.ts";
import { ORDER_MUTANTS } from "./order-mutants.ts";
import { OWN_MUTANTS } from "./own-mutants.ts";
import { PERSONAL_MUTANTS } from "./personal-mutants.ts";
import { RERUN_MUTANTS } from "./rerun-mutants.ts";
import { RESOURCE_MUTANTS } from "./resource-mutants.ts";
import { SILENCE_MUTANTS } from "./silence-mutants.ts";
import { STORE_MUTANTS } from "./store-mutants.ts";
import { TABLE_MUTANTS } from "./table-mutants.ts";
import { TRIGGER_MUTANTS } from "./trigger-mutants.ts";
import { WORK_MUTANTS } from "./work-mutants.ts";

/**
 * Deliberate bugs, as text replacements. A mutant that no longer matches the source fails a test,
 * and must be updated.
 */
export const MUTANTS: readonly Mutant[] = [
  ...TABLE_MUTANTS,
  ...OWN_MUTANTS,
  ...NODE_MUTANTS,
  ...NOTIFICATION_MUTANTS,
  ...ORDER_MUTANTS,
  ...MEMORY_MUTANTS,
  ...RESOURCE_MUTANTS,
  ...AHEAD_MUTANTS,
  ...DATA_MUTANTS,
  ...STORE_MUTANTS,
  ...COPY_MUTANTS,
  ...BUCKET_MUTANTS,
  ...LEASE_MUTANTS,
  ...MACHINE_MUTANTS,
  ...PERSONAL_MUTANTS,
  ...BOUND_MUTANTS,
  ...OLD_MUTANTS,
  ...TRIGGER_MUTANTS,
  ...RERUN_MUTANTS,
  ...HISTORY_MUTANTS,
  ...CARRY_MUTANTS,
  ...ALERT_MUTANTS,
  ...SILENCE_MUTANTS,
  ...ABSENCE_MUTANTS,
  ...DISK_MUTANTS,
  ...EFFECT_MUTANTS,
  ...WORK_MUTANTS,
  ...FILE_MUTANTS,
];
