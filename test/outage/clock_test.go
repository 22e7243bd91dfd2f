package outage

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/test/testdb"
)

// shadowClock replaces the clock of Postgres for sessions that search public before pg_catalog. The time is kept in a
// sequence, which is cheap to read. Defaults and views are bound to the original functions, so they are defined again.
const shadowClock = `
	CREATE SEQUENCE simulated_ms;
	CREATE FUNCTION public.now() RETURNS timestamptz STABLE LANGUAGE plpgsql AS
		$$ BEGIN RETURN timestamptz 'epoch' + pg_sequence_last_value('simulated_ms') * interval '1 ms'; END $$;
	CREATE FUNCTION public.clock_timestamp() RETURNS timestamptz LANGUAGE sql RETURN public.now();
	DO $$
	DECLARE
		clock CONSTANT text := 'pg_catalog\.(now|clock_timestamp)\(';
		definition text;
	BEGIN
		FOR definition IN
			SELECT format('ALTER TABLE %s ALTER %I SET DEFAULT %s', adrelid::regclass, attname, pg_get_expr(adbin, adrelid))
			FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)
			UNION ALL
			SELECT format('CREATE OR REPLACE VIEW %I AS %s', viewname, v.definition) FROM pg_views AS v WHERE schemaname = 'public'
		LOOP
			IF definition ~ clock THEN
				EXECUTE regexp_replace(definition, clock, 'public.\1(', 'g');
			END IF;
		END LOOP;
	END $$`

// clock is the simulated time of the outbox, the simulator and one database.
type clock struct {
	db *pgxpool.Pool
	ms atomic.Int64
}

// newClock starts tomorrow morning in the US, so that no scenario crosses midnight and no date is past by the real calendar.
func newClock(t *testing.T) *clock {
	t.Helper()
	c := &clock{db: testdb.ConfiguredPool(t, testdb.URL(t), func(cfg *pgxpool.Config) {
		cfg.MaxConns = 2 // Each connection must plan every statement.
		cfg.ConnConfig.RuntimeParams["search_path"] = "public, pg_catalog"
	})}
	testdb.Exec(t, c.db, shadowClock)
	c.set(t, time.Now().Truncate(24*time.Hour).Add((24+16)*time.Hour))
	return c
}

func (c *clock) now() time.Time { return time.UnixMilli(c.ms.Load()) }

func (c *clock) set(t *testing.T, to time.Time) {
	t.Helper()
	c.ms.Store(to.UnixMilli())
	testdb.Exec(t, c.db, `SELECT setval('simulated_ms', $1)`, to.UnixMilli())
}
