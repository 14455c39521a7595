/** The field `machine` holds one host name, or several with commas, the preferred one first. */

export const hasSeveralMachines = (machine: string): boolean => machine.includes(",");

export const listedMachines = (machine: string): readonly string[] =>
  machine === "" ? [] : machine.split(",");
