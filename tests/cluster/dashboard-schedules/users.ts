import { expect, test } from "bun:test";
import { invite, nl } from "./morning.ts";

/** What users with other roles are offered. */
export function testUsers(): void {
  test("an operator is not offered the rerun of another user's here job, and signs out", async () => {
    const [here, sandboxed] = [
      await nl("submit --wait --here -- true"),
      await nl("submit --wait -- true"),
    ];
    const operator = await invite("otto --role operator");
    const rerun = operator.getByRole("button", { name: "Rerun", exact: true });
    const open = async (id: string): Promise<void> => {
      await operator.goto(new URL(`/jobs/${id}`, operator.url()).href);
      await operator.getByText("otto (operator)").waitFor();
      await operator.getByText("✓ completed").waitFor();
    };

    await open(sandboxed);
    expect(await rerun.count()).toBe(1);
    await open(here);
    expect(await rerun.count()).toBe(0);
    await operator.goto(new URL("/jobs", operator.url()).href);
    await operator.getByText("otto (operator)").waitFor();
    for (const id of [here, sandboxed]) await operator.getByLabel(`Select ${id}`).check();
    await operator.getByText("2 selected").waitFor();
    expect(await operator.getByRole("button", { name: /^Rerun \d/ }).textContent()).toBe("Rerun 1");

    const [session] = await operator.context().cookies();
    await operator.getByRole("button", { name: "Sign out" }).click();
    await operator.getByText("You are not signed in").waitFor();
    const headers = { cookie: `${session?.name}=${session?.value}` };
    expect((await fetch(new URL("/v1/status", operator.url()), { headers })).status).toBe(401);

    const link = await nl("ui");
    await fetch(link, { redirect: "manual" });
    await operator.goto(link);
    await operator.getByText("This link has expired or has already been used").waitFor();
  });

  test("a viewer is not offered files, and learns that she was disabled", async () => {
    const viewer = await invite("vera --role viewer");
    await viewer.goto(new URL("/schedules/zz-dump", viewer.url()).href);
    await viewer.getByText("vera (viewer)").waitFor();
    const runs = viewer.getByRole("table", { name: "Runs" });
    await runs.waitFor();
    expect(await runs.textContent()).not.toMatch(/Files|denied/);

    await nl("user disable vera --yes");

    await viewer.getByText("You have no access.").waitFor();
    await viewer.getByText("user vera is disabled").waitFor();
    expect(await viewer.locator("body").textContent()).not.toMatch(/not responding|zz-dump/);
  });

  test("a member of its team can run a schedule, and is not offered its parameters", async () => {
    const member = await invite("bea --team data");
    await member.getByLabel("Act as").filter({ hasText: "bea (submitter)" }).waitFor();

    const response = member.waitForResponse("**/v1/schedules/release/run");
    await member.getByRole("button", { name: "Run now" }).click();

    expect((await response).status()).not.toBe(403);
    expect(await member.getByRole("dialog").count()).toBe(0);

    // Another user's schedule that is not shared with her shows its exit code, and nothing more.
    await member.goto(new URL("/schedules/zz-broken", member.url()).href);
    const cause = member.getByRole("region", { name: "Cause of the failure" });
    await cause.getByText("may read this output").waitFor();
    expect(await cause.textContent()).toMatch(/^(?!.*(is bad|Rerun)).*failed exit 3/);
  });
}
