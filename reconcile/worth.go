package reconcile

import (
	"cmp"
	"strings"
)

// dollar is one US dollar in minor units. Default limits are multiples of it.
const dollar = 100

// perDollar is about how many minor units of a currency a US dollar buys, to one significant digit. A currency that is not listed
// counts like the dollar, as the euro and the pound do. The rates are those of 29 September 2026 in the npm package
// @fawazahmed0/currency-api. They only scale limits, and never convert an amount to pay.
var perDollar = byCode(map[int64]string{
	100:         "ISK VUV XPF",
	200:         "AWG AZN BAM BBD BGN BZD DJF FJD JPY NZD TOP XCG",
	300:         "BYN GEL ILS KWD PEN TMT WST XCD",
	400:         "AED BHD KMF MYR OMR PGK PLN QAR SAR",
	500:         "BRL RON",
	600:         "XAF XOF",
	700:         "CNY DKK JOD TTD",
	800:         "GTQ HKD MOP SBD",
	900:         "SVC TJS",
	1_000:       "BOB BWP CLP GHS KRW MAD NOK RWF SCR SEK",
	2_000:       "CUP CZK ERN LSL MDL MVR MXN NAD SLE STN SZL ZAR ZMW",
	3_000:       "BIF HNL THB TND TWD ZWG",
	4_000:       "MRU NIO SRD UAH UGX UYU",
	5_000:       "EGP MKD MUR TRY",
	6_000:       "AFN DOP LYD MZN PHP PYG",
	7_000:       "GMD",
	8_000:       "ALL RUB",
	9_000:       "GNF KGS",
	10_000:      "BDT BTN CVE DZD HTG INR KES RSD",
	20_000:      "ETB GYD JMD LRD NPR YER",
	30_000:      "HUF LKR PKR VND",
	40_000:      "AMD KZT",
	50_000:      "CRC",
	60_000:      "SDG SOS",
	90_000:      "AOA KPW VES",
	100_000:     "NGN",
	200_000:     "ARS CDF MMK MWK",
	300_000:     "COP TZS",
	400_000:     "KHR MGA MNT",
	600_000:     "SSP",
	1_000_000:   "IQD SYP UZS",
	2_000_000:   "IDR LAK",
	9_000_000:   "LBP",
	100_000_000: "IRR",
})

// byCode inverts a table whose values are lists of codes.
func byCode(table map[int64]string) map[string]int64 {
	values := make(map[string]int64)
	for value, codes := range table {
		for code := range strings.FieldsSeq(codes) {
			values[code] = value
		}
	}
	return values
}

// worth returns about as much of a currency as so many US cents, in minor units.
func worth(usCents int64, currency string) int64 {
	return Prorate(usCents, cmp.Or(perDollar[currency], dollar), dollar)
}

// inUSCents is the inverse of [worth].
func inUSCents(cents int64, currency string) int64 {
	return Prorate(cents, dollar, cmp.Or(perDollar[currency], dollar))
}
