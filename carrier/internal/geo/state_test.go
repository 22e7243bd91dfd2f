package geo

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestState(t *testing.T) {
	t.Parallel()
	for iso, spellings := range map[string]string{
		"US-DC": "District of Columbia/Washington D.C./us-dc", "US-AE": "Armed Forces Europe", "US-VI": "U.S. Virgin Islands",
		"CA-NB": "Nouveau-Brunswick/N.B./new brunswick", "CA-PE": "Île-du-Prince-Édouard/Ile du Prince Edouard/P.E.I.",
		"CA-QC": "Québec/Province de Québec/PQ", "CA-YT": "Yukon Territory", "AU-NSW": "New South Wales/nsw",
		"IE-G": "Co. Galway/County Galway/galway/Co Galway/IE-G", "IE-CO": "Cork/Co. Cork/co", "IE-D": "Dublin 4/Dublin 6W",
		"VN-HN": "Hà Nội/Ha Noi/Thành phố Hà Nội/Thành pho Hà Noi", "VN-SG": "TP. Hồ Chí Minh/Ho Chi Minh/TP.HCM", "VN-DN": "Đà Nẵng/Da Nang",
		"VN-44": "VN-44/Tỉnh An Giang", "MX-JAL": "Jalisco/Jal./JA", "MX-ROO": "Q ROO/Q. Roo/Quintana Roo", "MX-NLE": "Nuevo León/N.L.",
		"MX-CMX": "CDMX/Mexico City/Ciudad de México", "MX-MEX": "Estado de México/México/Edo. Mex./State of Mexico",
		"IN-TS": "Telangana/TG", "IN-MH": "महाराष्ट्र", "AE-DU": "Emirate of Dubai/دبي", "JP-13": "Tōkyō/Tokyo-to/東京都/東京/JP-13",
		"JP-26": "京都府/京都/Kyoto Prefecture", "KR-11": "서울특별시", "CN-GD": "广东/Guangdong Province", "CN-NM": "Inner Mongolia/内蒙古",
		"DE-BY": "Bayern/Bavaria", "IT-RM": "Provincia di Roma/Rome", "ES-M": "Madrid", "BR-SP": "Sao Paulo", "PL-10": "Łódzkie/Lodzkie",
	} {
		country, code, _ := strings.Cut(iso, "-")
		for text := range strings.SplitSeq(spellings, "/") {
			require.Equal(t, code, State(country, text), text)
		}
	}
	for country, text := range map[string]string{"US": "Kansas City", "IE": "County", "MX": "Atlantis", "CA": "Nevada", "ZZ": "Cork"} {
		require.Equal(t, text, State(country, text))
	}
}

func TestEveryCodeAndAliasIsFound(t *testing.T) {
	t.Parallel()
	for line := range strings.Lines(subdivisionData) {
		iso, _, _ := strings.Cut(line, "\t")
		require.True(t, IsState(iso[:2], State(iso[:2], iso)), iso)
	}
	for iso, names := range aliases {
		for name := range strings.SplitSeq(names, "/") {
			require.Equal(t, iso[3:], State(iso[:2], name), name)
		}
	}
}

func TestEveryStateHasATimeZone(t *testing.T) {
	t.Parallel()
	for country := range zones {
		for code := range statesOf(country).names {
			a := carrier.Address{Country: country, State: code}
			require.Equal(t, IsMilitary(a) || code == "JBT", TimeZone(a) == "", code)
		}
	}
}

func TestNeedsPostalCode(t *testing.T) {
	t.Parallel()
	for country, want := range map[string]bool{"US": true, "DE": true, "JP": true, "KW": false, "IE": false, "HK": false} {
		require.Equal(t, want, NeedsPostalCode(country), country)
	}
}
