import { test } from "bun:test";
import { expectNoFindings, firstSeedsOf, TITLE } from "./histories.ts";

test.each(firstSeedsOf(1))(TITLE, expectNoFindings);
