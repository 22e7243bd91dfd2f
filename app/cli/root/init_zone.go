package root

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/reconcile/evaluate"
)

// initZone is the time zone of the books and the spend limit.
type initZone struct {
	name string
	// spendLimitDay and timeZone are the account's fields. timeZone stays empty if the sender's state gives the zone, so that an
	// order from another warehouse keeps its own ship date.
	spendLimitDay, timeZone string
}

// chooseZone takes the zone of the sender's state or country, or else UTC.
func (c *initCommand) chooseZone(out io.Writer) {
	for _, explicit := range []string{"", countryZone(c.Sender.Country)} {
		c.zone = initZone{spendLimitDay: "local", timeZone: explicit}
		if carriers, err := c.loadCarriers(); err == nil {
			c.zone.name = carriers.Settings(c.Account.Kind).SpendTimeZone
			fmt.Fprintf(out, "The books and the daily spend limit use the time zone %s.\n", c.zone.name)
			return
		}
	}
	c.zone = initZone{name: "UTC"}
	fmt.Fprintln(out, "The books and the daily spend limit use UTC, because the sender's time zone is not known. "+
		"To change that, set timezone in reconcile.yaml, and time_zone and spend_limit_day in carriers.yaml.")
}

// maxCountryZones allows for a country's islands and exclaves, which the time zone database lists after its main zone.
const maxCountryZones = 3

// countryZone returns a country's main zone from the system's time zone database, or "".
func countryZone(country string) string {
	table, _ := os.ReadFile("/usr/share/zoneinfo/zone.tab") // Without it, the zone is not known.
	var zones []string
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); len(fields) > 2 && strings.EqualFold(fields[0], country) {
			if strings.Contains(line, "\tmost ") {
				return fields[2]
			}
			zones = append(zones, fields[2])
		}
	}
	if len(zones) == 0 || len(zones) > maxCountryZones {
		return ""
	}
	return zones[0]
}

// saveZone gives the console the books' zone before the first nightly run. A database that has labels or runs keeps its settings.
func (c *initCommand) saveZone(ctx context.Context, pool *pgxpool.Pool) error {
	_, err := pool.Exec(ctx, `
		INSERT INTO reconcile_checkpoints (carrier, settings, last_copy)
		SELECT $1, $2, 0 WHERE NOT EXISTS (SELECT FROM labels) AND NOT EXISTS (SELECT FROM reconcile_runs)
		ON CONFLICT DO NOTHING`, c.Account.Kind, evaluate.Settings{Timezone: c.zone.name, KeyTTL: evaluate.DefaultKeyTTL})
	return err
}
