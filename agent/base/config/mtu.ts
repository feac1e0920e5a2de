/** The default of `mesh.mtu`. Apart from the schema, which `status` does not load. */
export const USUAL_MTU = 1420;
