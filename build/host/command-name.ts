/** How hints name this program. */
export const COMMAND = 'npx clusteros-build';
