package geo

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestPostalMismatch(t *testing.T) {
	t.Parallel()
	const none = "belongs to no state or province"
	for address, want := range map[string]string{
		"US/OR/97201": "", "US/OR/97201-1234": "", "US/MA/02134": "", "US/NY/00501": "", "US/DC/56901": "",
		"US/PR/00901": "", "US/GU/96910": "", "US/MP/96950": "", "US/AE/09012": "", "US/AP/96201": "", "US/AA/34002": "",
		"US/TX/97201": "belongs to OR, but the state is TX", "US/TX/97201-1234": "belongs to OR, but the state is TX",
		"US/NY/09012": "belongs to AE, but the state is NY", "US/TX/00000": none,

		// Single codes within another state's prefix.
		"US/AS/96799": "", "US/HI/96799": "belongs to AS, but the state is HI", "US/NY/06390": "", "US/WY/83414": "",

		// Codes that cross a state line.
		"US/KY/42223": "", "US/TN/42223": "", "US/MT/57717": "", "US/AZ/84536": "", "AU/WA/0872": "", "AU/JBT/2540": "",
		"US/TX/42223": "belongs to KY or TN, but the state is TX",

		"CA/ON/M5V 3L9": "", "CA/QC/K1A 0C9": "", "CA/NU/X0A 0H0": "", "CA/NT/X0A 0H0": "belongs to NU, but the state is NT",
		"CA/ON/D1A 1A1": none, "AU/ACT/2600": "", "AU/VIC/2000": "belongs to NSW, but the state is VIC",

		// Malformed codes, unknown states and other countries are not judged.
		"US/MA/2134": "", "US/MA/": "", "AU/NT/800": "", "US//97201": "", "AU/Tasman/2000": "", "DE/BY/10115": "",
	} {
		parts := strings.Split(address, "/")
		require.Equal(t, want, PostalMismatch(carrier.Address{Country: parts[0], State: parts[1], PostalCode: parts[2]}), address)
	}
}

func TestPostalRangesCoverEveryStateAndDoNotOverlap(t *testing.T) {
	t.Parallel()
	require.Len(t, postalRanges(), len(postalShapes))
	for country, ranges := range postalRanges() {
		covered := map[string]string{}
		for i, r := range ranges {
			require.Len(t, r.last, len(r.first))
			require.LessOrEqual(t, r.first, r.last)
			for _, other := range ranges[:i] {
				require.False(t, len(other.first) == len(r.first) && other.first <= r.last && r.first <= other.last, "%v overlaps %v", r, other)
			}
			for _, state := range r.states {
				covered[state] = StateName(country, state)
			}
		}
		require.Equal(t, statesOf(country).names, covered)
	}
}
