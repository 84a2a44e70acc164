/** Approval requests for payment files (ADR 0069). A file that needs no approval is not stored. */

/** The table can grow from nothing to 10,000 rows at once. The cost of a disabled plan would start the JIT compiler for each row. */
const USE_INDEXES = 'SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off';

export const sql: string = `
-- Waits for running signatures first, as in migration 0029.
LOCK TABLE nonces IN EXCLUSIVE MODE;
CREATE TABLE approval_files (approval_id uuid PRIMARY KEY, summary jsonb NOT NULL);
-- key: reference_key(reference). token: null for the native coin.
CREATE TABLE approval_rows (
  approval_id uuid NOT NULL,
  key text COLLATE "C" NOT NULL,
  line integer NOT NULL,
  token text,
  recipient text NOT NULL,
  amount numeric(100) NOT NULL,
  reference text NOT NULL,
  signed boolean NOT NULL DEFAULT false,
  PRIMARY KEY (key, approval_id)
);
CREATE INDEX approval_rows_of_request ON approval_rows (approval_id, signed);
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON approval_files
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();
CREATE TRIGGER refuse_if_closed BEFORE INSERT OR UPDATE OR DELETE ON approval_rows
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_if_closed();

-- Runs before the triggers of events. The second condition can use no index: without statistics for a new request,
-- the planner would read all of its rows for each payment.
CREATE FUNCTION mark_row_signed() RETURNS trigger LANGUAGE plpgsql ${USE_INDEXES} AS $$
BEGIN
  UPDATE approval_rows SET signed = true
  WHERE key = reference_key(NEW.reference) AND approval_id IS NOT DISTINCT FROM NEW.approval_id;
  RETURN NEW;
END $$;
CREATE TRIGGER mark_row_signed BEFORE INSERT ON payments
  FOR EACH ROW WHEN (NEW.approval_id IS NOT NULL) EXECUTE FUNCTION mark_row_signed();

CREATE FUNCTION has_unsigned_rows(request uuid) RETURNS boolean STABLE LANGUAGE plpgsql ${USE_INDEXES} AS $$
BEGIN RETURN EXISTS (SELECT FROM approval_rows WHERE approval_id = request AND NOT signed); END $$;

-- A file's request is signed with its last row, and is never reopened.
ALTER FUNCTION announce_approval RENAME TO announce_state;
CREATE FUNCTION announce_approval(request uuid, entered text, payment uuid) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  IF entered NOT IN ('signed', 'pending') OR NOT has_unsigned_rows(request) THEN
    PERFORM announce_state(request, entered, payment);
  END IF;
END $$;
`;
