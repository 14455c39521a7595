import { limitReached } from "../../model/error-code.ts";

export const RESOURCE_REJECTIONS = {
  "too-many-resources": limitReached(
    "resource amounts",
    "remove one with nl resource rm NAME; --node '*' covers every node",
  ),
};
