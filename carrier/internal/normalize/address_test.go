package normalize

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/carrier"
	"waybill/carrier/internal/limits"
)

func TestState(t *testing.T) {
	t.Parallel()
	codes := carrier.AddressLimits{State: 5, StateIn: []string{"IE", "VN"}}
	short, names := carrier.AddressLimits{State: 2}, carrier.AddressLimits{State: 35}
	for _, tt := range []struct {
		limits                     carrier.AddressLimits
		country, city, state, want string
	}{
		{codes, "IE", "Tuam", "Co. Galway", "G"},
		{codes, "IE", "Cobh", "Cork", "CO"},
		{codes, "IE", "Dublin 8", "", "D"},
		{codes, "IE", "Tuam", "", ""},
		{codes, "IE", "Tuam", "Atlantis", "Atlantis"},
		{codes, "VN", "Ba Dinh", "Hà Nội", "HN"},
		{codes, "MX", "Cancun", "Q ROO", "ROO"},
		{codes, "MX", "Puebla", "", ""},
		{codes, "GB", "Dover", "Kent", "Kent"},
		{codes, "GB", "Luton", "Beds.", "Beds"},
		{codes, "GB", "Hayes", "Middlesex", ""},
		{short, "BR", "Santos", "São Paulo", "SP"},
		{short, "AU", "Sydney", "NSW", ""},
		{names, "MX", "Zapopan", "Jalisco", "Jalisco"},
		{names, "JP", "Shibuya", "東京都", "Tokyo"},
		{names, "JP", "Shibuya", "渋谷", "渋谷"},
	} {
		a := carrier.Address{Country: tt.country, City: tt.city, State: Text(tt.state)}
		for range 2 {
			a.State = state(a, tt.limits)
			require.Equal(t, tt.want, a.State, tt.state)
		}
	}
}

func TestUnprintableStateIsDroppedBesideAPostalCode(t *testing.T) {
	t.Parallel()
	require.Empty(t, state(carrier.Address{Country: "GR", State: "Αττική", PostalCode: "10558"}, carrier.AddressLimits{State: 35}))
}

func TestKeyboardVariants(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"1ー2ー3 Jingumae": "1-2-3 Jingumae", "１ｰ２−３　Ｇｉｎｚａ": "1-2-3 Ginza", "Aー101": "A-101", "5 ー 7": "5 - 7",
		"12ㅡ3": "12-3", "4一5": "4-5", "6─7・8": "6-7-8", "〒150ー0001": "150-0001", "٠٥٠ ۱۲۳ ४५๖": "050 123 456",
		"タワー2": "タワー2", "2ー": "2ー",
	} {
		require.Equal(t, want, Text(text))
	}
}

func TestTextIsIdempotent(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		once := Text(rapid.StringOf(rapid.RuneFrom([]rune(dashLookalikes+"1１٣e\u0301\u200b 　🎁™タ…"))).Draw(t, "text"))
		require.Equal(t, once, Text(once))
	})
}

func TestStreetLines(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		l := carrier.AddressLimits{Street: 35, StreetLines: rapid.IntRange(2, 3).Draw(t, "lines")}
		street := strings.Join(rapid.SliceOfN(rapid.StringMatching(`[a-zé]{1,20}`), 1, 14).Draw(t, "words"), " ")
		fits := len(carrier.Address{Street2: street}.Streets(l.Street)) <= l.StreetLines

		var a carrier.Address
		a.Street1, a.Street2 = streetLines(street, "", l)

		require.Equal(t, street, strings.Join(a.Streets(l.Street), " "))
		require.Equal(t, fits, limits.Fits(a.Street1, l.Street) && limits.FitsStreet2(a.Street2, l))
	})
}
