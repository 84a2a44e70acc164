/** Transaction outcomes, and the arguments of private transactions. */
export const sql = `
-- When its request was taken (accepted), signed (created_at), taken by a node (sent_at), and ended.
ALTER TABLE transactions ADD COLUMN accepted_at timestamptz;
ALTER TABLE transactions ADD COLUMN ended_at timestamptz;
-- Of its receipt: 1 success, 0 reverted.
ALTER TABLE transactions ADD COLUMN receipt_status smallint;
ALTER TABLE transactions ADD COLUMN gas_used bigint;
-- JSON: what a private transaction is sent with, beside its bytes. Of its payload nothing is kept but the transaction
-- manager's digest, which is in the bytes.
ALTER TABLE transactions ADD COLUMN private_args text;

CREATE INDEX transactions_of_user ON transactions (issuer, subject, created_at DESC, id);
`;
