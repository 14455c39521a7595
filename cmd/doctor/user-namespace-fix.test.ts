import { expect, test } from "bun:test";
import { userNamespaceFix } from "./user-namespace-fix.ts";

test("exempts only bubblewrap from AppArmor's restriction", () => {
  const allOn = (): string => "1";

  const fix = userNamespaceFix("/usr/bin/bwrap", allOn);

  expect(fix).toContain('profile nl-bwrap "/usr/bin/bwrap" flags=(unconfined) { userns, }');
  expect(fix).not.toContain("sysctl");
  expect(userNamespaceFix(null, allOn)).toBe("");
});

test("saves a kernel setting, so that it survives a reboot", () => {
  const fix = userNamespaceFix(null, (key) => (key === "user.max_user_namespaces" ? "0" : null));

  expect(fix).toMatch(/'user.max_user_namespaces=15000' \| (sudo )?tee \/etc\/sysctl.d\//);
});
