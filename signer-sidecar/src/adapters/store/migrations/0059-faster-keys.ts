/**
 * Computes the same keys of references faster. `translate` compares every character with every look-alike, so it
 * gets only the look-alikes that occur. A database whose keys fold nothing keeps its function.
 */
import { DECOMPOSED, TRANSLATABLE, translated } from './0024-payment-record.ts';

export const sql: string = `
DO $do$ BEGIN
  IF (SELECT strpos(prosrc, 'translate') FROM pg_proc WHERE oid = 'reference_key(text)'::regprocedure) = 0 THEN RETURN; END IF;
  EXECUTE format('CREATE OR REPLACE FUNCTION reference_key(text) RETURNS text IMMUTABLE STRICT PARALLEL SAFE LANGUAGE plpgsql AS %L', $f$
    DECLARE folded text; lookalike text;
    BEGIN
      IF octet_length($1) = length($1) AND strpos($1, '  ') = 0 THEN RETURN btrim($1); END IF;
      folded := ${DECOMPOSED};
      LOOP
        lookalike := substring(folded FROM ${TRANSLATABLE});
        EXIT WHEN lookalike IS NULL;
        folded := replace(folded, lookalike, ${translated('lookalike')});
      END LOOP;
      RETURN btrim(regexp_replace(folded, ' +', ' ', 'g'));
    END$f$);
END $do$;
`;
