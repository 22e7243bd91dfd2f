import type { components } from "./waybill.js";

type Address = components["schemas"]["Address"];

export const company: Address = { company: "Acme", street1: "12 Elm Street", street2: null, city: "Portland", country: "US" };

// @ts-expect-error: street1, city and country are required.
export const incomplete: Address = { name: "x" };
