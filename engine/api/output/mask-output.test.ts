import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { OutputChunk } from "../../../proto/gen/nl/v1/jobs.ts";
import { ok } from "../../lib/result.ts";
import { SecretFinder } from "../../model/secrets/secret-finder.ts";
import { value } from "../testing/live-cluster.ts";
import { maskOutput } from "./mask-output.ts";

const SECRET = "XYXYZ/QÄ'\"WW";
const finder = new SecretFinder([Buffer.from(`${SECRET}\n`), Buffer.from("SHORT")]);

type Write = { readonly stream: number; readonly data: Buffer; readonly skippedBytes?: number };

function stored(writes: readonly Write[]): readonly OutputChunk[] {
  let end = 0;
  return [...writes, { stream: 0, data: Buffer.alloc(0) }].map((write, at) => {
    const offset = end + (write.skippedBytes ?? 0);
    end = offset + write.data.length;
    return OutputChunk.fromPartial({ ...write, offset, complete: at === writes.length });
  });
}

async function read(chunks: readonly OutputChunk[], offset = 0): Promise<readonly OutputChunk[]> {
  const source = async function* () {
    yield* chunks.map(ok);
  };
  const range = { offset, tailBytes: 0, follow: false };
  return (await Array.fromAsync(maskOutput(finder, source, range))).map((one) => value(one));
}

const textOf = (chunks: readonly OutputChunk[], stream: number): string =>
  Buffer.concat(chunks.filter((one) => one.stream === stream).map(({ data }) => data)).toString();

test("no split into chunks, other stream or offset changes what a reader gets", async () => {
  const spelled = [SECRET, JSON.stringify(SECRET).slice(1, -1), SECRET.replace("'", "'\\''")];
  const text = fc.array(fc.constantFrom(...spelled, "XY", "XYXYZ/ ", "SHORT", "a\n"), {
    maxLength: 8,
  });
  const cuts = fc.array(fc.tuple(fc.constantFrom(0, 1), fc.integer({ min: 1, max: 20 })), {
    maxLength: 40,
  });
  const property = fc.property(
    fc.tuple(text, text),
    cuts,
    fc.nat(150),
    async (words, sizes, from) => {
      const left = words.map((list) => Buffer.from(list.join("")));
      const writes = [...sizes, [0, 999], [1, 999]].map(([index = 0, size = 0]) => {
        const rest = left[index] ?? Buffer.alloc(0);
        left[index] = rest.subarray(size);
        return { stream: index + 1, data: rest.subarray(0, size) };
      });

      const [whole, part] = await Promise.all([read(stored(writes)), read(stored(writes), from)]);

      const before = whole.map((one) => ({
        ...one,
        data: one.data.subarray(0, Math.max(0, from - one.offset)),
      }));
      for (const [index, list] of words.entries()) {
        const expected = list.map((word) => (spelled.includes(word) ? "***" : word)).join("");
        expect(textOf(whole, index + 1)).toBe(expected);
        expect(textOf([...before, ...part], index + 1)).toBe(expected);
      }
      expect(part.at(-1)?.complete).toBe(true);
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

test("masks the parts of a secret on both sides of a gap", async () => {
  const chunks = stored([
    { stream: 1, data: Buffer.from(`a ${SECRET.slice(0, 5)}`) },
    { stream: 1, data: Buffer.from(SECRET.slice(6, 8)), skippedBytes: 1 },
    { stream: 1, data: Buffer.from(`${SECRET.slice(8)} b`) },
  ]);

  const masked = await read(chunks);

  expect(textOf(masked, 1)).toBe("a ****** b");
  expect(masked.filter(({ skippedBytes }) => skippedBytes > 0)).toHaveLength(1);
});

test("masks a string of a result however it is escaped", () => {
  const escaped = SECRET.replace(
    /./g,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );

  expect(finder.maskJson(`{"a":"x${escaped}","b":"\\u0061"}`)).toBe('{"a":"x***","b":"\\u0061"}');
});

test.each([
  ['{"user":"reporting","password":"sword\\"fish"}', 'reporting sword"fish', "reporting ***"],
  ['{"private_key": "line-one\\nline-two"}', "line-two", "***"],
  ["export DB_PASSWORD=swordfish\nHOST=database", "app:swordfish@database", "app:***@database"],
  ["API_KEY='sword fish'", "sword fish", "***"],
  ["HOST=db\nDB_PASSWORD=Xy7&kL;pq2Z\r\n", "db Xy7&kL;pq2Z", "db ***"],
  ["db:\n  password: correct horse battery\n", "correct horse battery", "***"],
  ["Server=database;Pwd=swordfish;", "database swordfish", "database ***"],
  ["postgres://reporting:sword%2Ffish@db/x", "sword%2Ffish sword/fish", "*** ***"],
  ['{"token_uri":"https://example.com"}', "https://example.com", "https://example.com"],
  ["PARTITION_KEY=customer\nPASSWORD=short", "customer short", "customer short"],
])("masks the password in %j, and no other part of it", (secret, text, masked) => {
  expect(new SecretFinder([Buffer.from(secret)]).maskText(text)).toBe(masked);
});
