/** Running totals of `transaction_amounts`, so that a check of funds need not add up a long backlog. */

const add = (rows: string, sign: string): string => `
  INSERT INTO amount_totals AS t SELECT address, token, ${sign}sum(native), ${sign}sum(amount) FROM ${rows} GROUP BY 1, 2
  ON CONFLICT (address, token) DO UPDATE SET native = t.native + excluded.native, amount = t.amount + excluded.amount;`;

const trigger = (operation: string, tables: string): string => `
CREATE TRIGGER totals_${operation} AFTER ${operation} ON transaction_amounts REFERENCING ${tables}
  FOR EACH STATEMENT EXECUTE FUNCTION update_amount_totals();`;

export const sql: string = `
-- Waits for running signatures first, as in migration 0029.
LOCK TABLE nonces IN EXCLUSIVE MODE;
CREATE TABLE amount_totals (
  address text NOT NULL,
  token text NOT NULL,
  native numeric NOT NULL,
  amount numeric NOT NULL,
  PRIMARY KEY (address, token)
) WITH (fillfactor = 30);
-- Triggers also count the rows of older gateways and of a dump.
CREATE FUNCTION update_amount_totals() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF TG_OP <> 'DELETE' THEN ${add('added', '')} END IF;
  IF TG_OP <> 'INSERT' THEN ${add('removed', '-')} END IF;
  RETURN NULL;
END $$;
${trigger('insert', 'NEW TABLE AS added')}
${trigger('update', 'NEW TABLE AS added OLD TABLE AS removed')}
${trigger('delete', 'OLD TABLE AS removed')}
${add('transaction_amounts', '')}
`;
