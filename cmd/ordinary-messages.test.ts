import { afterAll, beforeAll, expect, test } from "bun:test";
import { Repository } from "./apply/testing/repository.ts";

let repository: Repository;
beforeAll(async () => {
  repository = await Repository.start();
});
afterAll(() => repository.stop());

const nl = (line: string, user: "ci" | "ann" | "admin" = "ci") =>
  repository.nl(line.split(" "), { user });

test("ps and queue show the owner only if another user has a job there", async () => {
  const tables = async (user: "ci" | "ann") => [
    (await nl("ps", user)).out,
    (await nl("queue", user)).out,
  ];
  await nl("submit --require nowhere -- true");

  for (const own of await tables("ci")) expect(own).toMatch(/ (TOOK|AGE) +WHY\n\s*\S/);
  for (const foreign of await tables("ann")) expect(foreign).toMatch(/OWNER +WHY\n.* ci /);
  await nl("submit --require nowhere -- true", "ann");
  for (const mixed of await tables("ci")) expect(mixed).toMatch(/^(?=.* ann )(?=.* ci ).*OWNER/s);
  expect((await nl("ps -o wide")).out).not.toContain("OWNER");
});

test("a new name gets no note", async () => {
  const secret = await nl(`secret set key ${repository.write("secret", { key: "x" })}/key`);
  const invited = await nl("user invite beatrice --team data", "admin");

  expect(secret.err).toBe("secret key is set: nl run --secret key\n");
  expect(invited.err).not.toContain("is new");
});

test("a new role is reported in one line", async () => {
  const raised = await nl("user set beatrice --role operator", "admin");

  expect(raised.err).toBe("beatrice has the role operator\n");
});

test("the schedule of a disabled user has no next run", async () => {
  const nextAt = async () => JSON.parse((await nl("schedule ls -o json")).out)[0].nextAt;
  await nl("schedule add report --cron @yearly --driver auto -- true", "ann");

  await nl("user disable ann", "admin");
  const disabled = await nextAt();
  await nl("user enable ann", "admin");

  expect([disabled, await nextAt()]).toEqual([null, expect.stringContaining("-01-01T")]);
});

test("a short flag is not mistaken for an unrelated one", async () => {
  const error = await nl("schedule add x --set a=b -- true").catch((thrown: unknown) => thrown);

  expect(error).toMatchObject({ message: "unknown flag --set", hint: "" });
});

test.each([
  ["--driver auto ", "in a sandbox, without your files"],
  ["--image alpine ", "in a container of alpine, without your files"],
  ["--here ", `in ${process.cwd()} on `],
])("a new schedule says where it will run: %s", async (flags, expected) => {
  const { err } = await nl(`schedule add where --cron @yearly --replace ${flags}-- true`, "admin");

  expect(err).toContain(`nl: the command will run ${expected}`);
});

test("the name of a schedule without runs is not called unknown", async () => {
  await nl("schedule add newsletter --cron @yearly --driver auto -- true");

  expect((await nl("logs newsletter")).err).toContain("newsletter is a schedule");
});
