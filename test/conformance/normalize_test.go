package conformance

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/test/accounts"
)

func TestNormalisingTwiceChangesNothing(t *testing.T) {
	t.Parallel()
	pieces := rapid.SampledFrom([]string{
		"Northeast Boulevard", " ", "\n", "\u200b", "\u0301", "e", "’", "–", "Ł", "ÿ", "🎁", "東", "ᄒ", "ᅡ", "…", "or", "Oregon", "us", "PR", "GB",
		"97205", "1234", "+1", "+44", "503-555-0142", " x12", "a@example.org", "NO EEI",
	})
	text := rapid.OneOf(rapid.String(), pieces, rapid.Map(rapid.SliceOfN(pieces, 0, 6), func(s []string) string { return strings.Join(s, "") }))
	sets := []*accounts.Set{accounts.Start(t), accounts.Start(t, "COMMON", "COMMON, fallback_phone: +1 775 555 0100, fallback_email: d@example.org")}
	now := time.Now()
	for seed := range 2000 {
		set, kind := sets[seed%2], accounts.Kinds[seed%len(accounts.Kinds)]
		s := plain(kind)
		s.Customs = declaration()
		to, item := &s.ShipTo, &s.Customs.Items[0]
		fields := []*string{
			&to.Name, &to.Company, &to.Street1, &to.Street2, &to.City, &to.State, &to.PostalCode, &to.Phone, &to.Email,
			&s.References[0], &item.Description, &item.Origin, &to.Country,
		}
		for i, value := range rapid.SliceOfN(text, len(fields)-1, len(fields)).Example(seed) {
			*fields[i] = value
		}
		once, _, _ := set.Normalize(kind, s, "1001", now)
		twice, changed, _ := set.Normalize(kind, once, "1001", now)
		require.Empty(t, changed, "seed %d", seed)
		require.Equal(t, once, twice)
	}
}

func TestDefaultShipDate(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 25, 0, 15, 0, 0, time.UTC) // Thursday the 24th at 16:15 in Reno
	for _, tt := range []struct{ kind, old, with, want string }{
		{"usps", "COMMON", "COMMON", "2026-12-24"},
		{"usps", "honours_key", "mailing_days: 2, honours_key", "2026-12-26"},
		{"usps", "honours_key", "mailing_days: 3, honours_key", "2026-12-28"},
		{"usps", "COMMON", "COMMON, cutoff: '16:00'", "2026-12-26"},
		{"ups", "COMMON", "COMMON, cutoff: '16:00'", "2026-12-28"},
		{"ups", "COMMON", "COMMON, collection_days: [Tuesday, wed], closed_dates: [2026-12-29]", "2026-12-30"},
		{"fedex", "carriers:", "time_zone: Pacific/Guam\ncarriers:", "2026-12-28"},
		{"easyship", "COMMON", "COMMON", ""},
	} {
		s, _, problems := accounts.Start(t, tt.old, tt.with).Normalize(tt.kind, plain(tt.kind), "", now)
		require.Empty(t, problems)
		require.Equal(t, tt.want, s.ShipDate, tt.with)
	}
}

func TestShipDateIsSentUnlessItHasPassed(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	for _, kind := range []string{"usps", "ups", "easypost", "shipengine"} {
		for days, sent := range map[int]bool{3: true, -3: false} {
			s, day := plain(kind), time.Now().UTC().AddDate(0, 0, days)
			s.ShipDate = day.Format(time.DateOnly)
			bought(t, set.Buy(t.Context(), kind, s))
			require.Equal(t, sent, strings.Contains(strings.ReplaceAll(set.Sent(), "-", ""), day.Format("20060102")), kind)
		}
	}
}
