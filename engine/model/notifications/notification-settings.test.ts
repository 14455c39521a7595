import { expect, test } from "bun:test";
import { mayNotify } from "./notification-settings.ts";

test.each([
  ["https://hooks.example.com/x", "hooks.example.com", true],
  ["https://hooks.example.com/x", "hooks.example.com:443", true],
  ["http://hooks.example.com:8080/x", "hooks.example.com:8080", true],
  ["http://hooks.example.com/x", "hooks.example.com:8080", false],
  ["https://a.example.com/x", "*.example.com", true],
  ["https://example.com.evil.org/x", "*.example.com", false],
  ["https://example.com/x", "hooks.example.com", false],
])("%s with the host %s: %p", (address, host, isAllowed) => {
  expect(mayNotify(address, { hosts: [host], command: null }).ok).toBe(isAllowed);
});
