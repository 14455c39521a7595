import { expect, spyOn, test } from "bun:test";
import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { splitLines } from "../../cmd/cli/input/read-lines.ts";
import type { World } from "../../cmd/cli/world.ts";
import { decryptionKey } from "../../cmd/cluster/backup-key.ts";
import { LogLines } from "../../cmd/output/log-lines.ts";
import { readItems } from "../../cmd/uploads/item-list.ts";
import type { CompatCall } from "../../engine/api/compat/call-api.ts";
import { readOutputBytes } from "../../engine/api/compat/output.ts";
import { readText } from "../../engine/api/http/input.ts";
import { linesOf } from "../../engine/api/jobs/submit/submit-lines.ts";
import { mergeStreams } from "../../engine/api/notifications/read-excerpt.ts";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { readTar } from "../../engine/blobs/formats/read-tar.ts";
import { paddingAfter, tarHeader } from "../../engine/lib/files/tar-header.ts";
import { ok } from "../../engine/lib/result.ts";
import { resultText } from "../../engine/records/result-text.ts";
import { readEvents } from "../../engine/rest-client/events.ts";
import { readLogs } from "../../engine/rest-client/logs.ts";
import type { Servers } from "../../engine/rest-client/servers.ts";
import { PullProgress } from "../../engine/task-host/drivers/docker/progress.ts";
import { type ProbedDriver, runProbeJob } from "../../engine/task-host/drivers/probe-job.ts";
import type { TaskExit } from "../../engine/task-host/drivers/task-driver.ts";
import { LineSplitter } from "../../engine/ui/view/logs/line-splitter.ts";
import { ArtifactPiece, Job, OutputChunk } from "../../proto/gen/nl/v1/jobs.ts";
import { ROOT, repositoryFiles } from "../../scripts/testing/repository.ts";
import { loadDashboard } from "./render-page.ts";

type Reader = (chunks: readonly Uint8Array[]) => Promise<readonly string[]>;

const LINES = ["é漢🙂", "last é"];
const TEXT = `${LINES.join("\r\n")}\r\n`;

const ENCODED = {
  "UTF-8": Buffer.from(TEXT),
  "UTF-8 with a byte order mark": Buffer.from(`\uFEFF${TEXT}`),
  "UTF-16LE": Buffer.from(`\uFEFF${TEXT}`, "utf16le"),
  "UTF-16BE": Buffer.from(`\uFEFF${TEXT}`, "utf16le").swap16(),
};

/** The bytes as two chunks, divided at each position, and then as chunks of one byte. */
const everySplit = (bytes: Uint8Array): readonly (readonly Uint8Array[])[] => [
  ...Array.from(bytes, (_, at) => [bytes.subarray(0, at), bytes.subarray(at)]),
  Array.from(bytes, (byte) => Uint8Array.of(byte)),
];

async function expectLines(read: Reader, bytes: Uint8Array): Promise<void> {
  for (const chunks of everySplit(bytes)) expect(await read(chunks)).toEqual(LINES);
}

const linesIn = (text: string): readonly string[] => text.trimEnd().split(/\r?\n/);

/** A real request would join the chunks of its body. */
function bodyOf(chunks: readonly Uint8Array[]): Request {
  const body = new ReadableStream<Uint8Array>({
    start(controller) {
      for (const chunk of chunks) controller.enqueue(chunk);
      controller.close();
    },
  });
  return { body } as Request;
}

/** The readers of files and requests, by the file that decodes. They accept each encoding. */
const INPUT_READERS: Readonly<Record<string, Reader>> = {
  "cmd/cli/input/read-lines.ts": (chunks) => Array.fromAsync(splitLines(Readable.from(chunks))),
  "cmd/uploads/item-list.ts": async (chunks) => {
    const list = await readItems(Readable.from(chunks), { name: "input", endsWithNul: false });
    return list.bytes.toString().split("\0", list.count);
  },
  "engine/api/http/input.ts": async (chunks) => linesIn(value(await readText(bodyOf(chunks), 99))),
  "engine/api/jobs/submit/submit-lines.ts": (chunks) =>
    Array.fromAsync(linesOf(bodyOf(chunks)), ({ text }) => text?.trim() ?? ""),
};

function outputOf(chunks: readonly Uint8Array[]): readonly OutputChunk[] {
  let offset = 0;
  return chunks.map((data) => {
    offset += data.length;
    return {
      ...OutputChunk.create({ stream: 1, offset: offset - data.length }),
      data: Buffer.from(data),
    };
  });
}

/** The events in which REST sends these chunks of output. */
const outputEvents = (chunks: readonly Uint8Array[]): readonly string[] =>
  chunks.map((data) =>
    JSON.stringify({
      attempt: 1,
      stream: "stdout",
      skippedBytes: 0,
      skippedCause: "",
      data: data.toBase64(),
    }),
  );

const END = "event: end\n\n";

const serving = (body: readonly Uint8Array[]) =>
  ({
    stream: (_: unknown, read: (body: Readable) => unknown) => read(Readable.from(body)),
  }) as unknown as Servers;

/** The readers of a job's output. */
const OUTPUT_READERS: Readonly<Record<string, Reader>> = {
  "cmd/output/log-lines.ts": async (chunks) => {
    let text = "";
    const write = async (bytes: Uint8Array): Promise<void> => {
      text += Buffer.from(bytes);
    };
    const stdout = { write, truncate: () => false };
    const lines = new LogLines(
      { label: "> ", showsTimes: false, since: 0 },
      { stdout, stderr: stdout },
    );
    for (const chunk of outputOf(chunks)) await lines.take(chunk);
    return linesIn(text.replaceAll("> ", ""));
  },
  "engine/api/compat/output.ts": async (chunks) => {
    const readOutput = () => outputOf(chunks).map((chunk) => ok({ ...chunk, stream: 2 }));
    const call = { api: { readOutput } } as unknown as CompatCall;
    return linesIn((await readOutputBytes(call, Job.create({ startedAt: 1 }))).stderr);
  },
  "engine/api/notifications/read-excerpt.ts": async (chunks) =>
    linesIn(mergeStreams(outputOf(chunks), new Map([[1, Buffer.concat(chunks).length]]))),
  "engine/rest-client/logs.ts": async (chunks) => {
    const body = outputEvents(chunks).map((data) => `event: output\ndata: ${data}\n\n`);
    const read = readLogs(serving([Buffer.from(body.join("") + END)]), "id", {});
    return linesIn((await Array.fromAsync(read, ({ text }) => text)).join(""));
  },
  "engine/ui/view/logs/line-splitter.ts": async (chunks) => {
    const splitter = new LineSplitter((line) => line);
    return outputOf(chunks).flatMap((chunk) => splitter.take(chunk).map(({ text }) => text));
  },
  "engine/ui/web/output-lines.ts": async (chunks) => {
    const source = new EventTarget();
    const open = ({ onOpen }: { onOpen(source: EventTarget): void }) => onOpen(source);
    using _ = spyOn(await loadDashboard("stream.ts"), "readStream").mockImplementation(open);
    const output = new (await loadDashboard("output-lines.ts")).OutputLines("id", () => {});
    for (const data of outputEvents(chunks))
      source.dispatchEvent(new MessageEvent("output", { data }));
    return output.now.lines;
  },
};

const JSON_LINES = JSON.stringify(LINES);

/** The readers of other formats, each with an input that holds the lines. */
const OTHER_READERS: Readonly<Record<string, readonly [string, Reader]>> = {
  "cmd/cluster/backup-key.ts": [
    `${LINES.join("|")}\r`,
    async (chunks) => {
      const forwardKeys = () => ({ keys: Readable.from(chunks), giveBack: () => {} });
      const world = { inIsTerminal: true, forwardKeys, err: () => {} } as unknown as World;
      const key = await decryptionKey(
        { "passphrase-file": "-", positionals: [], jobCommand: [] },
        world,
      );
      return key?.kind === "passphrase" ? key.passphrase.split("|") : [];
    },
  ],
  "engine/records/result-text.ts": [
    JSON_LINES,
    async (chunks) => {
      const parts = chunks.map((data) => ok({ ...ArtifactPiece.create(), data }));
      return JSON.parse(value(await resultText(Readable.from(parts), { jobId: "", path: "" })));
    },
  ],
  "engine/rest-client/events.ts": [
    `event: lines\ndata: ${JSON_LINES}\n\n${END}`,
    async (chunks) => {
      const source = { path: "", query: new URLSearchParams(), name: "lines", follow: false };
      return (await Array.fromAsync(readEvents<string[]>(serving(chunks), source))).flat();
    },
  ],
  "engine/task-host/drivers/probe-job.ts": [
    LINES.join("|"),
    async (chunks) => {
      const start: ProbedDriver["start"] = async ({ onOutput }) => {
        for (const chunk of chunks) await onOutput("stderr", chunk);
        const exit = { exitCode: 1, lostDetail: "" } as TaskExit;
        return ok({ exited: Promise.resolve(exit), kill: async () => true });
      };
      const driver = { hasMounts: false, start, remove: async () => {} };
      const outcome = await runProbeJob(driver, tmpdir(), new AbortController().signal);
      return /\((.*)\)/.exec("detail" in outcome ? outcome.detail : "")?.[1]?.split("|") ?? [];
    },
  ],
  "engine/task-host/drivers/docker/progress.ts": [
    `${JSON.stringify({ error: LINES.join("\n") })}\n`,
    async (chunks) => {
      const progress = new PullProgress(() => {});
      for (const chunk of chunks) progress.take(chunk);
      return linesIn(progress.error ?? "");
    },
  ],
};

test.each(Object.entries(INPUT_READERS))(
  "the input of %s can be split anywhere",
  async (_, read) => {
    for (const bytes of Object.values(ENCODED)) await expectLines(read, bytes);
  },
);

test.each(Object.entries(OUTPUT_READERS))(
  "the output that %s reads can be split anywhere",
  (_, read) => expectLines(read, Buffer.from(`${LINES.join("\n")}\n`)),
);

test.each(Object.entries(OTHER_READERS))(
  "the stream of %s can be split anywhere",
  (_, [text, read]) => expectLines(read, Buffer.from(text)),
);

test("each file that decodes a stream chunk by chunk has a reader here", () => {
  // `setEncoding` and `TextDecoderStream` hand a whole stream to the runtime, and need none.
  const decodes =
    /new (Stream|String)Decoder\(|decode\(.*stream: true|\b(chunk|bytes|data)\)?\.toString\(\)\)?;?$/m;
  const isSource = /^(cmd|engine|tui)\/(?!.*(\.test\.|testing\/|lib\/text\/)).*\.tsx?$/;
  const tested = { ...INPUT_READERS, ...OUTPUT_READERS, ...OTHER_READERS };

  const untested = repositoryFiles().filter(
    (path) =>
      isSource.test(path) &&
      !(path in tested) &&
      decodes.test(readFileSync(join(ROOT, path), "utf8")),
  );

  expect(untested).toEqual([]);
});

test("an archive can be split anywhere", () => {
  const [name = "", content = ""] = LINES;
  const size = Buffer.byteLength(content);
  const header = tarHeader({ name, size, link: "", isExecutable: false, modifiedMillis: 0 });
  const archive = Buffer.concat([
    ...header,
    Buffer.from(content),
    Buffer.alloc(paddingAfter(size)),
  ]);

  return expectLines(async (chunks) => {
    const texts = [];
    for await (const member of readTar(Readable.from(chunks))) {
      texts.push(`${member.name}`, `${Buffer.concat(await Array.fromAsync(member.content()))}`);
    }
    return texts;
  }, archive);
});
