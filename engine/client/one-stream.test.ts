import { afterEach, expect, test } from "bun:test";
import { nlError } from "../model/error-code.ts";
import { FakeServers, statusOf } from "./testing/fake-server.ts";
import { jobId } from "./testing/submission.ts";

const servers = new FakeServers();
afterEach(() => servers.stop());

test("tries each node until one has enough disk space", async () => {
  const requests: string[] = [];
  const full = (name: string) =>
    servers.start({
      readArtifacts: (call) => {
        requests.push(name);
        call.emit("error", statusOf(nlError("low_disk", `${name} is full`)));
      },
    });
  const [one, two] = [await full("one"), await full("two")];
  const good = await servers.start({ readArtifacts: (call) => call.end() });
  const read = async (...addresses: string[]) => {
    const client = await servers.client(addresses);
    const request = { jobId, attempt: 0, path: "", list: false };
    return Array.fromAsync(client.readArtifacts(request, AbortSignal.timeout(50_000)));
  };

  expect(await read(one.address, two.address, good.address)).toEqual([]);
  expect(await read(one.address, two.address)).toMatchObject([{ error: { code: "low_disk" } }]);
  expect(requests).toEqual(["one", "two", "one", "two"]);
});
