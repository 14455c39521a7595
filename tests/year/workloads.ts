import { certificates } from "./workloads/certificates.ts";
import { dumps } from "./workloads/dumps.ts";
import { experiments } from "./workloads/experiments.ts";
import { invoices } from "./workloads/invoices.ts";
import { kills } from "./workloads/kills.ts";
import { orders } from "./workloads/orders.ts";
import { outsideProgram } from "./workloads/outside-program.ts";
import { personalWorker } from "./workloads/personal-worker.ts";
import { prices } from "./workloads/prices.ts";
import { runawayJobs } from "./workloads/runaway-jobs.ts";
import { spaceReport } from "./workloads/space-report.ts";
import { upgrade } from "./workloads/upgrade.ts";
import { usage } from "./workloads/usage.ts";
import type { Workload, Year } from "./year.ts";

/** Each starts on the day before the first. They finish in this order. */
export const WORKLOADS: readonly ((year: Year) => Promise<Workload> | Workload)[] = [
  dumps,
  invoices,
  experiments,
  orders,
  prices,
  outsideProgram,
  runawayJobs,
  spaceReport,
  certificates,
  personalWorker,
  upgrade,
  usage,
  kills,
];
