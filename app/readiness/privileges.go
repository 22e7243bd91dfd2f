package readiness

import (
	"fmt"
	"strings"
)

// Needs lists, by table or sequence, the privileges without which a program can process no order.
type Needs map[string]string

var (
	// API is what accepting an order needs.
	API = Needs{
		"api_keys":         "SELECT",
		"idempotency_keys": "SELECT INSERT UPDATE DELETE",
		"label_intents":    "SELECT INSERT",
		"intent_metadata":  "INSERT",
		"river_job":        "SELECT INSERT UPDATE",
		"river_job_id_seq": "USAGE",
	}

	// Worker is what claiming an order and storing its label need.
	Worker = Needs{
		"idempotency_keys": "SELECT UPDATE",
		"label_intents":    "SELECT UPDATE",
		"labels":           "SELECT INSERT",
		"label_documents":  "INSERT",
		"carrier_calls":    "SELECT INSERT",
		"purchase_stats":   "SELECT INSERT UPDATE",
		"river_job":        "SELECT INSERT UPDATE",
		"river_job_id_seq": "USAGE",
	}
)

// missingSQL returns a query for the missing privileges, as one text or NULL. It locks none of the tables, so it
// never delays a migration.
func (n Needs) missingSQL() string {
	var rows []string
	for name, privileges := range n {
		for privilege := range strings.FieldsSeq(privileges) {
			rows = append(rows, fmt.Sprintf(`('%s', '%s')`, name, privilege))
		}
	}
	return `
		SELECT string_agg(privilege || ' on ' || name, ', ' ORDER BY name, privilege)
		FROM (VALUES ` + strings.Join(rows, ", ") + `) AS needs (name, privilege)
		WHERE NOT CASE privilege
			WHEN 'USAGE' THEN has_sequence_privilege(name, 'USAGE, UPDATE')
			WHEN 'DELETE' THEN has_table_privilege(name, privilege)
			ELSE has_any_column_privilege(name, privilege)
		END`
}
