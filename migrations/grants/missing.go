package grants

import (
	"context"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

var (
	// privilege matches one privilege of a grant, with its columns if it has any.
	privilege = regexp.MustCompile(`([A-Z]+)(?: \(([^)]*)\))?`)

	// name matches a table, sequence or column, but not the keyword SEQUENCE.
	name = regexp.MustCompile(`[a-z_0-9]+`)
)

// Missing returns the grants that the connection's role lacks, one per table or sequence: "INSERT, UPDATE ON labels".
func Missing(ctx context.Context, db *pgxpool.Pool, grants []string) ([]string, error) {
	var relations, columns, privileges []string
	for _, grant := range grants {
		what, on, _ := strings.Cut(grant, " ON ")
		for _, relation := range name.FindAllString(on, -1) {
			for _, p := range privilege.FindAllStringSubmatch(what, -1) {
				for column := range strings.SplitSeq(p[2], ", ") {
					relations, columns, privileges = append(relations, relation), append(columns, column), append(privileges, p[1])
				}
			}
		}
	}
	rows, _ := db.Query(ctx, `
		SELECT string_agg(privilege || CASE WHEN col <> '' THEN ' (' || col || ')' ELSE '' END, ', ' ORDER BY privilege, col)
			|| ' ON ' || relation
		FROM (SELECT DISTINCT * FROM unnest($1::text[], $2::text[], $3::text[]) AS t (relation, col, privilege)) AS needed
		WHERE NOT CASE
			WHEN privilege = 'USAGE' THEN has_sequence_privilege(relation, privilege)
			WHEN col <> '' THEN has_column_privilege(relation, col, privilege)
			ELSE has_table_privilege(relation, privilege)
		END
		GROUP BY relation ORDER BY relation`, relations, columns, privileges)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}
