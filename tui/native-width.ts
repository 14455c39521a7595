import type { BunPlugin } from "bun";

/**
 * Replaces Ink's `string-width` package with `Bun.stringWidth`. Ink measures every row of every
 * frame, and the package takes a third of the frame time on rows that are not pure ASCII.
 * Register it before Ink is imported. The build applies it to the binary.
 */
export const nativeWidth: BunPlugin = {
  name: "native-width",
  setup(build) {
    build.onLoad({ filter: /node_modules\/string-width\/index\.js$/ }, () => ({
      contents: "export default Bun.stringWidth;",
      loader: "js",
    }));
  },
};
