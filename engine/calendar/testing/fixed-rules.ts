import type { ZoneRules } from "../../lib/time/zone-rules.ts";

/** No other test uses this zone, so rules that outlast a test harm nothing. */
export const TEST_ZONE = "Indian/Cocos";

/** An edition in which `TEST_ZONE` always has this offset. */
export function fixedRules(offsetMillis: number): ZoneRules {
  const zone = { bounds: [-Infinity, Infinity], offsets: [offsetMillis] };
  return {
    version: `test ${offsetMillis}`,
    names: () => [TEST_ZONE],
    zone: (name) => (name === TEST_ZONE ? zone : undefined),
  };
}
