package root

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/storage/lineage"
)

// checkLineage fails while purchases are held.
func checkLineage(ctx context.Context, r *report, pool *pgxpool.Pool) {
	question, err := lineage.Question(ctx, pool)
	remedy := queryRemedy
	if question != "" {
		err = fmt.Errorf("purchases are stopped: %s", question)
		remedy = strings.ReplaceAll(lineage.RemedyFor(question).String(), "\n", "\n      ")
	}
	if lineage.Temporary(question) {
		r.warn("lineage", err.Error(), remedy)
	} else {
		r.check("lineage", err, remedy)
	}
}

// reportCoverage lists the protections against restores and copies. One that the operator has not chosen is only a note.
func reportCoverage(r *report, c lineage.Coverage, err error) {
	if err != nil {
		r.check("protections", err, queryRemedy)
		return
	}
	for _, p := range c.Protections {
		switch name := "protection by " + p.Name; {
		case p.Active:
			r.check(name, nil, "")
		case p.Forbidden:
			r.warn("no "+name, p.Cost, p.Remedy)
		default:
			fmt.Fprintf(r.out, "note  no %s: %s\n      %s\n", name, p.Cost, p.Remedy)
		}
	}
	if len(c.Undetected) > 0 {
		fmt.Fprintf(r.out, "note  if no running API or worker witnesses them, only a carrier that shows a lost label can reveal these events:\n"+
			"      - %s\n      Run \"waybill recovery begin\" after every restore, and give every copy sandbox accounts.\n",
			strings.Join(c.Undetected, "\n      - "))
	}
}
