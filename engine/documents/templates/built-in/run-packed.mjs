// Runs main.mjs from the modules that built-in-templates.ts packs into the environment.
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const packed = Bun.gunzipSync(Buffer.from(process.env.PACKED_MODULES, "base64"));
const directory = mkdtempSync(join(tmpdir(), "modules-"));
for (const [name, text] of Object.entries(JSON.parse(Buffer.from(packed).toString()))) {
  await Bun.write(join(directory, name), text);
}
await import(join(directory, "main.mjs"));
