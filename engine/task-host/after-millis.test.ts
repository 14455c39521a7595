import { afterEach, expect, jest, mock, spyOn, test } from "bun:test";
import { afterAwakeMillis } from "./after-millis.ts";

afterEach(() => jest.useRealTimers());

test("the time for which the process is stopped does not count toward an awake timeout", () => {
  jest.useFakeTimers();
  let stoppedMillis = 0;
  using _clock = spyOn(performance, "now").mockImplementation(() => Date.now() + stoppedMillis);
  const onTimeout = mock();
  afterAwakeMillis(100, onTimeout);

  stoppedMillis = 2_050;
  jest.advanceTimersByTime(100 + 99);

  expect(onTimeout).not.toHaveBeenCalled();
  jest.advanceTimersByTime(1);
  expect(onTimeout).toHaveBeenCalledTimes(1);
});
