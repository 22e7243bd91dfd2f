package migrations_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/carrier"
	"waybill/internal/timezone"
	"waybill/outbox/machine"
	"waybill/outbox/void"
	"waybill/reconcile"
	"waybill/storage/audit"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// array writes values as pg_dump does.
func array[T ~string](values ...T) string {
	quoted := make([]string, len(values))
	for i, v := range values {
		quoted[i] = "'" + string(v) + "'::text"
	}
	return "ARRAY[" + strings.Join(quoted, ", ") + "]"
}

// A rule that is not exported has such a test in its own package. The names of these tests end in TheSameInSQL.
func TestConstantsAreTheSameInSQL(t *testing.T) {
	t.Parallel()
	schema := testfile.Read(t, "schema.sql")
	for _, want := range []string{
		fmt.Sprintf("WHERE parcel_no > first_parcel - %d AND", carrier.MaxPieces), // other_versions
		fmt.Sprintf("AND o.parcel_no > first_parcel - %d AND", carrier.MaxPieces), // overlapping_intent
		fmt.Sprintf("::integer, 0) < %d", carrier.Revision4),                      // tax_basis_of
		"void_code = '" + carrier.CodeNothingToRefund + "'",
		"'waybill', '" + string(audit.Hold) + "'",
		"end_reason = '" + string(machine.EndCancelled) + "'",
		"end_reason IS DISTINCT FROM '" + string(machine.EndSuperseded) + "'",
		array(caller.AllScopes()...),
		array(carrier.OutOfFunds, carrier.BadCredentials),
		array(machine.Pending, machine.Purchased, machine.Rejected, machine.Failed, machine.InDoubt),
		array(machine.SettledByLookup, machine.SettledByPerson),
		array(void.None, void.Requested, void.Voided, void.Refused, void.InDoubt),
		array(reconcile.Error, reconcile.Warning, reconcile.Info),
		array(reconcile.New, reconcile.Open, reconcile.Acknowledged, reconcile.Disputed, reconcile.CreditedBack, reconcile.Cleared),
	} {
		require.Positive(t, strings.Count(schema, want), "schema.sql lacks %s", want)
	}
}

func TestLocalDateIsTheSameInSQL(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	for _, zone := range []string{"UTC", "America/Los_Angeles", "Pacific/Auckland", "Nowhere/Town"} {
		for _, hour := range []int{0, 7, 8, 11, 23} {
			at := time.Date(2027, time.January, 4, hour, 0, 0, 0, time.UTC)
			require.Equal(t, timezone.In(at, zone).Format(time.DateOnly), testdb.Value[string](t, db, `SELECT local_date($1, $2)`, at, zone), zone)
		}
	}
}
