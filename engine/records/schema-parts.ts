import { z } from "zod";

export const text = z.string();
export const texts = z.array(text);
export const number = z.number();
export const measured = z.number().nullable().describe("Null if it was not measured");
export const boolean = z.boolean();
export const time = z.iso.datetime();

/** Typed as a plain string, because a newer server may send a value that this version does not know. */
export const oneOf = (values: readonly string[]): z.ZodType<string> => z.enum(values);

/** One schema for each field of a protobuf message, so that a new field cannot be left out. */
export type ShapeOf<Message> = Record<keyof Message, z.ZodType>;
