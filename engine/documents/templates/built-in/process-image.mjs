import { fail, fetchBytes, parameter } from "./fetch-bytes.mjs";

/** Transforms an image from the payload or a URL, and writes it to standard output. */

const asked = Object.fromEntries(
  ["width", "height", "fit", "rotate", "grayscale", "format", "quality"].map((name) => [
    name,
    parameter(name),
  ]),
);
Object.assign(asked, ...[JSON.parse(parameter("ops"))].flat());

const url = parameter("url");
const input = url === "" ? await Bun.stdin.bytes() : await fetchBytes(url);
if (input.length === 0) fail("no image given: use --payload FILE, or -p url=https://…");

try {
  const before = await new Bun.Image(input).metadata();
  const output = await encoded(changed(new Bun.Image(input), before), before.format);
  const after = await new Bun.Image(output).metadata();
  process.stdout.write(output);
  console.error(`${described(before)} became ${described(after)}, ${output.length} bytes`);
} catch (error) {
  fail(`the image cannot be processed: ${error.message}`);
}

function changed(image, { width, height }) {
  const [wide, high] = [Number(asked.width), Number(asked.height)];
  // The operations run in this order, regardless of the order of the parameters.
  if (Number(asked.rotate) !== 0) image.rotate(Number(asked.rotate));
  if (wide > 0 && high > 0) image.resize(wide, high, { fit: asked.fit });
  else if (wide > 0) image.resize(wide);
  else if (high > 0) image.resize(Math.max(1, Math.round((width * high) / height)), high);
  if (String(asked.grayscale) === "true") image.modulate({ saturation: 0 });
  return image;
}

function encoded(image, before) {
  const format = asked.format === "same" ? before : asked.format;
  const quality = Number(asked.quality);
  if (format === "png") return image.png().bytes();
  return format === "webp" ? image.webp({ quality }).bytes() : image.jpeg({ quality }).bytes();
}

function described({ width, height, format }) {
  return `${width}×${height} ${format}`;
}
