import { expect, test } from "bun:test";
import { err, ok } from "../../../engine/lib/result.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import { Repository } from "../../apply/testing/repository.ts";
import { Interrupted } from "../../cli/interrupted.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import type { World } from "../../cli/world.ts";
import { printId, submitted } from "./run-job.ts";

test("after an interrupt it gives up only on a cluster that does not respond", async () => {
  const world = { interrupted: AbortSignal.abort() } as unknown as World;
  const options = { jobId: "aaaaaaaaaaaa" as JobId, world, graceMillis: 10 };
  const answer = ok({ jobId: options.jobId, index: 7, existed: false });

  await submitted(
    Bun.sleep(0).then(() => answer),
    options,
  );

  await expect(submitted(new Promise(() => {}), options)).rejects.toBeInstanceOf(Interrupted);
});

test("a submission with an unknown outcome is reported with its id", async () => {
  const world = { interrupted: new AbortController().signal } as unknown as World;
  const jobId = "aaaaaaaaaaaa" as JobId;
  const lost = Promise.resolve(err(nlError("indefinite", "no answer", "ask by id")));

  const failure = await submitted(lost, { jobId, world, graceMillis: 10 }).catch((e) => e);

  expect(failure).toBeInstanceOf(NlFailure);
  expect(failure.error.hint).toContain(`nl inspect ${jobId}`);
});

test("a failure needs attention unless nl run has shown it on a terminal", async () => {
  const repository = await Repository.start();
  const { tasks } = repository;
  tasks.runMillis = null;
  tasks.onStart = ({ attemptId }) => queueMicrotask(() => tasks.exit(attemptId, 3));
  const target = () => ({ write: async () => {}, truncate: () => false });

  for (const [name, errIsTerminal] of Object.entries({ watched: true, scripted: false })) {
    const ran = await repository.nl(["run", "--name", name, "--", "work"], {
      errIsTerminal,
      target,
    });
    expect(ran.code).toBe(3);
  }
  const [status, queue] = [await repository.nl(["status"]), await repository.nl(["dlq", "ls"])];
  await repository.stop();

  expect(status.err).toContain("job scripted failed");
  expect(status.err).not.toContain("watched");
  expect(queue.out).toContain("watched");
});

test("a numeric id is a string in YAML", () => {
  let printed = "";
  const world = { out: (text: string) => (printed += text) } as unknown as World;

  printId("202612171110" as JobId, "yaml", world);

  expect(Bun.YAML.parse(printed)).toEqual({ api: "v1", id: "202612171110" });
});
