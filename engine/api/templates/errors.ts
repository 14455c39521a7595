import { type NlError, nlError } from "../../model/error-code.ts";
import type { Rejection } from "../../state/command.ts";
import { type AccessRejection, accessRejection } from "../access/errors.ts";

export const unknownTemplate = (name: string): NlError =>
  nlError("not_found", `template ${name} not found`, "list templates with nl template ls");

type TemplateRejection = Extract<Rejection, { kind: "too-many-templates" | "unknown-template" }>;

/** Converts template rejections, and delegates access rejections. */
export function templateRejection(rejection: TemplateRejection | AccessRejection): NlError {
  if (rejection.kind === "unknown-template") return unknownTemplate(rejection.name);
  if (rejection.kind !== "too-many-templates") return accessRejection(rejection);
  return nlError(
    "refused",
    "the cluster has reached its storage limit for templates",
    "remove a template first: nl template rm NAME",
  );
}
