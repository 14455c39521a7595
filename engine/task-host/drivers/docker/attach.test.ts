import { afterAll, expect, test } from "bun:test";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { text } from "node:stream/consumers";
import Dockerode from "dockerode";
import { attach } from "./attach.ts";

const HEADERS_END = "\r\n\r\n";
const UPGRADED = `HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp${HEADERS_END}`;
const STREAMING = `HTTP/1.1 200 OK${HEADERS_END}`;

/** As for Podman, all that follows the headers is input. The container echoes it. */
const daemon = createServer((socket) => {
  socket.once("data", (chunk) => {
    const [headers = "", ...input] = chunk.toString().split(HEADERS_END);
    const hasInput = headers.includes("stdin=true");
    socket.write((hasInput ? UPGRADED : STREAMING) + input.join(HEADERS_END));
    if (hasInput) socket.pipe(socket);
    else socket.end("output");
  });
});
await once(daemon.listen(0, "127.0.0.1"), "listening");
afterAll(() => void daemon.close());

const { port } = daemon.address() as AddressInfo;
const container = new Dockerode({ protocol: "http", host: "127.0.0.1", port }).getContainer("one");
const { signal } = new AbortController();

test("a container's input is only what is written to it", async () => {
  const stream = await attach(container, { stdin: true }, signal);

  stream.write("hello");

  expect(String(await once(stream, "data"))).toBe("hello");
  stream.end();
});

test("attaching to the output adds nothing to the input", async () => {
  const stream = await attach(container, { stdout: true, stderr: true }, signal);

  expect(await text(stream)).toBe("output");
});
