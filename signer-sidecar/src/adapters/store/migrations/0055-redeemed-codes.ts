/** A wrapped key records the invitation code that created it, so that the gateway recognizes a repeated redemption. */
export const sql: string = 'ALTER TABLE wrapped_keys ADD COLUMN code_hash text;';
