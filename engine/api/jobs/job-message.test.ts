import { expect, test } from "bun:test";
import { plainSpec } from "../../documents/jobs/plain-spec.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { specWithoutSecrets } from "./job-message.ts";

test("other users do not see the addresses in mailto", () => {
  const spec = specToMessage({ ...plainSpec(["true"]), here: "/srv", mailto: "ann@example.com" });

  expect(specWithoutSecrets(spec).mailto).toBe("(hidden)");
});
