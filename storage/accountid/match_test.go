package accountid

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"waybill/carrier/carrierkind"
	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(testdb.Lending{M: m}) }

// file parses accounts of the form NAME:NUMBER[/SETTINGS][@KIND][!ENVIRONMENT][=ID].
func file(text string) (accounts []Account) {
	for field := range strings.FieldsSeq(text) {
		var a Account
		field, a.ID, _ = strings.Cut(field, "=")
		field, environment, _ := strings.Cut(field, "!")
		a.Environment = carrierkind.Environment(environment)
		field, a.Kind, _ = strings.Cut(field, "@")
		field, a.Settings, _ = strings.Cut(field, "/")
		a.Name, a.Number, _ = strings.Cut(field, ":")
		a.Fingerprint = a.Kind + a.Number
		accounts = append(accounts, a)
	}
	return accounts
}

func TestRegisterFindsIDs(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		starts string // The files of successive starts.
		want   string // The last start's NAME=ID pairs, or "" if it is refused.
	}{
		"Unchanged":              {"a:X b:Y, a:X b:Y", "a=a b=b"},
		"Renamed":                {"a:X, b:X", "a=a b=a"},
		"RenamedTwice":           {"a:X, b:X, c:X/other", "a=a b=a c=a"},
		"RenamedBack":            {"a:X, b:X, a:X", "a=a b=a"},
		"RenamedWhileRemoved":    {"a:X z:Z, z:Z, b:X z:Z", "a=a b=a z=z"},
		"Swapped":                {"a:X b:Y, a:Y b:X", "a=b b=a"},
		"SwappedAndRolledBack":   {"a:X b:Y, a:Y b:X, a:X b:Y", "a=a b=b"},
		"NameReused":             {"a:X, b:X a:Y", "a=a-2 a-2=a-2 b=a"},
		"NameReusedLater":        {"a:X, b:X, a:Y", "a=a-2 a-2=a-2"},
		"ReuseRolledBack":        {"a:X, b:X a:Y, a:X", "a=a b=a"},
		"ReuseSkipsOtherNames":   {"a:X, a:Y b:X a-2:Z", "a=a-3 a-3=a-3 a-2=a-2 b=a"},
		"NumberCorrected":        {"a:X, a:Y", "a=a"},
		"OtherKind":              {"a:X@ups, a:X@fedex", "a=a-2 a-2=a-2"},
		"SecondNameAdded":        {"a:X, b:X a:X", "a=a b=b"},
		"OneOfTwoNamesRemoved":   {"a:X b:X, b:X", "b=b"},
		"OneOfTwoNamesRenamed":   {"a:X b:X, c:X b:X", "a=a b=b c=a"},
		"ToldApartBySettings":    {"a:X/1 b:X/2, c:X/2 d:X/1", "a=a b=b c=b d=a"},
		"BothRenamed":            {"a:X b:X, c:X d:X", ""},
		"Merged":                 {"a:X b:X, c:X", ""},
		"Split":                  {"a:X, b:X c:X", ""},
		"SplitWithID":            {"a:X, b:X c:X=a", "a=a b=b c=a"},
		"RenamedAndMoved":        {"a:X, b:Y", "b=b"},
		"RenamedAndMovedWithID":  {"a:X, b:Y=a", "a=a b=a"},
		"IDDroppedAgain":         {"a:X, b:Y=a, b:Y", "a=a b=a"},
		"IDRolledBack":           {"a:X, b:Y=a, a:X", "a=a b=a"},
		"NewIDPreventsARename":   {"a:X, b:X=b", "b=b"},
		"IDFromBeforeAnyRecord":  {"b:X=a", "a=a b=a"},
		"IDIsAnotherAccountName": {"b:X=a a:Y", "a=a-2 a-2=a-2 b=a"},

		"LeavesSandbox":          {"a:X!sandbox, a:X!production", "a=a-2 a-2=a-2"},
		"LeavesSandboxHost":      {"a:X!sandbox, a:Y!local", "a=a-2 a-2=a-2"},
		"LeavesSandboxRenamed":   {"a:X!sandbox, b:X!production", "b=b"},
		"EntersSandbox":          {"a:X!production, a:X!sandbox", "a=a-2 a-2=a-2"},
		"ReturnsToProduction":    {"a:X!production, a:X!sandbox, a:X!production", "a=a"},
		"SandboxKeptBeside":      {"a:X!sandbox, a:X!production t:X!sandbox", "a=a-2 a-2=a-2 t=a"},
		"SandboxAddedAgain":      {"a:X!sandbox, a:X!production, a:X!production t:X!sandbox=a", "a=a-2 a-2=a-2 t=a"},
		"RenamedBesideSandbox":   {"a:X!production, b:X!production t:X!sandbox", "a=a b=a t=t"},
		"LeavesSandboxWithNewID": {"a:X!sandbox=one, a:X!production=two", "a=two two=two"},
		"LeavesItsProxy":         {"a:X!local, a:Y!production", "a=a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := testdb.New(t)
			var plan Plan
			var err error
			for start := range strings.SplitSeq(tt.starts, ",") {
				require.NoError(t, err)
				plan, err = Register(t.Context(), db, file(start), "test")
			}
			if tt.want == "" {
				require.ErrorIs(t, err, ErrAmbiguous)
				return
			}
			require.NoError(t, err)
			want := map[string]string{}
			for pair := range strings.FieldsSeq(tt.want) {
				name, id, _ := strings.Cut(pair, "=")
				want[name] = id
			}
			require.Equal(t, want, plan.IDs)
			h, err := Load(t.Context(), db)
			require.NoError(t, err)
			for name, id := range want {
				require.Equal(t, id, h.ID(name), "programs without the file agree on %s", name)
			}
		})
	}
}

func TestIDCannotCrossEnvironments(t *testing.T) {
	t.Parallel()
	for first, second := range map[string]string{
		"a:X!sandbox=a":     "a:X!production=a",
		"a:X!production":    "b:X!sandbox=a",
		"a:X@sim!simulator": "a:Y@ups!production=a",
	} {
		db := testdb.New(t)
		_, err := Register(t.Context(), db, file(first), "test")
		require.NoError(t, err)
		_, err = Register(t.Context(), db, file(second), "test")
		require.ErrorIs(t, err, ErrCrossing, second)
	}
}

func TestChangesAreAuditedOnce(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	for _, start := range []string{"a:X", "b:X", "b:Y!sandbox", "b:Y!production"} {
		var processes errgroup.Group
		for range 4 {
			processes.Go(func() error {
				_, err := Register(t.Context(), db, file(start), "test")
				return err
			})
		}
		require.NoError(t, processes.Wait())
	}
	entries := testdb.Column[string](t, db, `SELECT concat_ws(' ', action, subject, reason) FROM audit_log ORDER BY entry_id`)
	require.Equal(t, []string{
		"account.rename a renamed from a to b in carriers.yaml", "account.change a base_url or account changed in carriers.yaml",
		"account.change a changed from sandbox to production, so b is now the account with the id b",
	}, entries)
}

func TestRenameDuringTheUpgradeIsSuspected(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Plan{
		"b:X":     {Suspects: []Rename{{"a", "a", "b"}}},
		"b:X=a":   {Renames: []Rename{{"a", "a", "b"}}},
		"b:X=b":   {},
		"b:Y":     {},
		"a:X b:X": {},
	} {
		got, err := History{}.plan(file(text), []usage{{"a", "X"}, {"a", ""}})
		require.NoError(t, err)
		got.IDs, got.Environments = nil, nil
		require.Equal(t, want, got, text)
	}
}
