package trackingno

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheck(t *testing.T) {
	t.Parallel()
	for kind, numbers := range map[string][]string{
		"ups":      {"1Z5R89390357567127", "1Z879E930346834440", "1Z999AA10123456784", "K1506235620", "9234690361980900000142"},
		"fedex":    {"794953535000", "794791341818", "858488600850", "041441760228964", "9611020987654312345672"},
		"usps":     {"9400100208303109500713", "9234690361980900000265", "92612901131854174685100000", "03071790000523483741", "RB123456785US"},
		"easypost": {"1Z5R89390357567127", "9400100208303109500713"},
	} {
		for _, number := range numbers {
			require.NoError(t, Check(kind, number), "%s %s", kind, number)
			if len(number) == 20 { // Three check digits are accepted.
				continue
			}
			typo := []byte(number)
			at := len(typo) - 3
			typo[at] = '0' + (typo[at]-'0'+1)%10
			require.ErrorIs(t, Check(kind, string(typo)), ErrCheckDigit, "%s %s", kind, typo)
		}
		for _, number := range []string{"", "oops", "9.4E+21", "tracking", "1Z5R8939 0357567127", "７９４９５３５３５０００"} {
			require.ErrorIs(t, Check(kind, number), ErrFormat, "%s %s", kind, number)
		}
		require.NoError(t, Check(kind, "SIM000000001ABC234"))
	}
	require.ErrorIs(t, Check("ups", "794953535000"), ErrFormat, "a number of another carrier")
	require.ErrorIs(t, Check("fedex", "79495353500"), ErrFormat, "a digit is missing")
	require.NoError(t, Check("easyship", "3SABCD1234567"), "a reseller may use any carrier")
}

func TestWithoutRouting(t *testing.T) {
	t.Parallel()
	const number = "9400100208303109500713"
	for _, barcode := range []string{number, "42089501" + number, "420895011234" + number} {
		require.Equal(t, number, WithoutRouting(barcode))
	}
	require.Equal(t, number, WithoutRouting("420895019201"+number), "the end of the ZIP code looks like a prefix")
	for why, number := range map[string]string{
		"26 digits":                        "92612901131854174685100000",
		"only the check digit tells":       "92029400000000000000000008",
		"a wrong check digit":              "9400100208303109500714",
		"a wrong check digit in 26 digits": "92612901131854174685100001",
		"an unknown prefix":                "7777777777777777777777",
	} {
		require.Equal(t, number, WithoutRouting("42089501"+number), why)
	}
	require.Equal(t, "420123456789", WithoutRouting("420123456789"))
}
