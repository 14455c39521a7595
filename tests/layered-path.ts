/**
 * Where a file would be if schedules were spread over the layers, so that the rules of a layer hold
 * for its part of `engine/schedules`: `engine/schedules/state/x.ts` is `engine/schedules/state/x.ts`.
 * An entry point belongs to the layer that its name begins with.
 */
export function layeredPath(path: string): string {
  return path.replace(/^engine\/schedules\/([a-z]+)[/-]/, "engine/$1/schedules/");
}
