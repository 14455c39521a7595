import { afterAll, beforeAll, describe } from "bun:test";
import { isMissing } from "../support/requirements.ts";
import { testFirstPages } from "./dashboard-schedules/first-pages.ts";
import { endMorning, startMorning } from "./dashboard-schedules/morning.ts";
import { testNavigation } from "./dashboard-schedules/navigation.ts";
import { testReruns } from "./dashboard-schedules/reruns.ts";
import { testSchedulePage } from "./dashboard-schedules/schedule-page.ts";
import { testUsers } from "./dashboard-schedules/users.ts";

afterAll(endMorning);

/** The subjects share one cluster and one browser, and run in this order. */
describe.skipIf(isMissing("chromium"))("schedules in the dashboard", () => {
  beforeAll(startMorning);

  testFirstPages();
  testReruns();
  testSchedulePage();
  testNavigation();
  testUsers();
});
