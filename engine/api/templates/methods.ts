import { TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import { type Method, method } from "../pipeline/method.ts";
import {
  getTemplate,
  listTemplates,
  putTemplate,
  removeTemplate,
  renderTemplate,
} from "./templates.ts";

export const TEMPLATE_METHODS: readonly Method[] = [
  method(TemplatesService.putTemplate, putTemplate),
  method(TemplatesService.getTemplate, getTemplate),
  method(TemplatesService.listTemplates, listTemplates),
  method(TemplatesService.removeTemplate, removeTemplate),
  method(TemplatesService.renderTemplate, renderTemplate),
];
