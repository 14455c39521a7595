import { type NlError, nlError } from "../../model/error-code.ts";

export const unknownTemplate = (name: string): NlError =>
  nlError("not_found", `template ${name} not found`, "list templates with nl template ls");

export const TEMPLATE_REJECTIONS = {
  "too-many-templates": () =>
    nlError(
      "refused",
      "the cluster has reached its storage limit for templates",
      "remove a template first: nl template rm NAME",
    ),
  "unknown-template": ({ name }: { readonly name: string }) => unknownTemplate(name),
};
