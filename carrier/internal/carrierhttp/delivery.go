package carrierhttp

import (
	"encoding/json/jsontext"
	"strconv"
	"strings"
)

// Days is a carrier's estimate of the days in transit: a number, or a text that begins with one, such as "3 Days" or
// "2-day". Any other value decodes as 0, because a label with an unreadable estimate is bought all the same.
type Days int

// UnmarshalJSONFrom implements [json.UnmarshalerFrom].
func (d *Days) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	raw, err := dec.ReadValue()
	text := strings.TrimPrefix(string(raw), `"`)
	n, _ := strconv.ParseInt(strings.TrimSuffix(text, strings.TrimLeft(text, "0123456789")), 10, 16)
	*d = Days(n)
	return err
}
