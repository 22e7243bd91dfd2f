package carrierhttp

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"waybill/carrier"
)

var (
	fieldName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]{0,47}$`)

	// safeField lists the fields whose values help to identify a charge and are never personal.
	safeField = regexp.MustCompile(`(?i)^(code|error_(code|type|source)|mode|label_(state|id)|\w*(status|shipment_id|currency(code)?|tracking_?(no|number|code)|amount|charge|cents|postage)|monetaryvalue|rate|price)$`)
	safeValue = regexp.MustCompile(`^[\w.-]{0,40}$`)
)

// Excerpt shows the structure of a JSON body in at most [carrier.MaxExcerpt] bytes. Values are replaced
// by their type unless their field is on an allow list, because an unexpected response may hold
// personal data or secrets anywhere.
func Excerpt(body []byte) string {
	var out strings.Builder
	dec := jsontext.NewDecoder(bytes.NewReader(body))
	const reserve = 128 // for one more token and the closing remark
	for field := ""; out.Len() < carrier.MaxExcerpt-reserve; {
		token, err := dec.ReadToken()
		if errors.Is(err, io.EOF) {
			return strings.TrimSpace(out.String())
		}
		if err != nil {
			return fmt.Sprintf("%s(not JSON from byte %d of %d)", out.String(), dec.InputOffset(), len(body))
		}
		text, kind := token.String(), token.Kind()
		parent, position := dec.StackIndex(dec.StackDepth())
		switch {
		case kind == '"' && parent == '{' && position%2 == 1:
			field = cmp.Or(fieldName.FindString(text), "(name)")
			out.WriteString(field + ": ")
			continue
		case safeField.MatchString(field) && safeValue.MatchString(text):
		case kind == '"':
			text = "(string)"
		case kind == '0':
			text = "(number)"
		}
		field = ""
		out.WriteString(text + " ")
	}
	return fmt.Sprintf("%s(truncated; %d bytes in all)", out.String(), len(body))
}
