package recording

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"net/url"
	"regexp"
	"strings"
)

// The allow lists. They match a JSON field's name in lower case and without underscores. A value is kept
// only if it also has the expected form.
var (
	keywordField = names(`code errorcode errortype errorsource reasoncode statuscode derivedcode eventtype serviceid
		type \w+type status \w+status labelstate shipmentstate mode category format labelformat unit units \w+uom
		service servicecode packagecode mailclass carrier slug rateindicator processingcategory transittime requestoption subversion
		currency \w+currency currencycode country countrycode countryalpha2`)
	numberField = names(`amount \w+amount rate price \w+price postage packagefee insurance monetaryvalue totalcharge totalnetcharge costcents
		totalnetfedexcharge totaltaxes salestax provincialsalestax
		weight \w+weight weightg weight\.value length width height quantity total pages next
		sequence \w*sequencenumber count packagecount
		expiresin deliverydays maxdeliverytime businessdaysintransit`)
	timeField = names(`\w*date \w*datestamp createdat labelpaidat dayformat datetime`)
	idField   = names(`id labelid shipmentid easyshipshipmentid carrierid carrieraccountid courierid selectedcourierid disputeid jobid
		orderid shipmentidentificationnumber
		trackingno trackingcode \w*trackingnumber`)
	postalField  = names(`zip zipcode postalcode`)
	messageField = names(`message messages detail details title error`)

	numberText = regexp.MustCompile(`^-?\d{1,9}(\.\d+)?$`)
	timeText   = regexp.MustCompile(`^\d{4}-?\d\d-?\d\d([T ][\d:.+Z-]+)?$`)
	nameText   = regexp.MustCompile(`^[A-Za-z_][\w-]{0,63}$`)

	// progressText matches the state of a document, but not that of an address.
	progressText = regexp.MustCompile(`^(generated|generating|pending|failed|not_created)$`)

	// messageWord lists the words of carriers' messages that are kept. Adapters recognise some refusals by them.
	messageWord = names(`a an the is are was be been has have in of for to or and not no cannot must please try again later time timed timeout out
		temporary temporarily system currently available unavailable already deleted canceled cancelled voided refund request submitted
		used scanned shipped picked up tendered delivered transit at this after retry busy maintenance may might if whether pickup
		invalid valid missing required found failed error exceeds maximum minimum insufficient funds balance account payment credentials
		address postal code state country phone number email weight dimensions service label shipment package customs date value rate rates`)
	word = regexp.MustCompile(`[^\s.,:;()]+`)
)

// names matches a list of patterns against the end of a dotted path.
func names(list string) *regexp.Regexp {
	return regexp.MustCompile(`(^|\.)(` + strings.Join(strings.Fields(list), "|") + `)$`)
}

// json returns a JSON body with its structure, its booleans and the allowed values. It returns nil if
// the body is not JSON.
func (red *redactor) json(body []byte) jsontext.Value {
	if !jsontext.Value(body).IsValid() {
		return nil
	}
	var out bytes.Buffer
	dec, enc := jsontext.NewDecoder(bytes.NewReader(body)), jsontext.NewEncoder(&out)
	for {
		token, err := dec.ReadToken()
		if errors.Is(err, io.EOF) {
			return bytes.TrimSpace(out.Bytes())
		}
		parent, position := dec.StackIndex(dec.StackDepth())
		switch kind := token.Kind(); {
		case kind == '"' && parent == '{' && position%2 == 1:
			if !nameText.MatchString(token.String()) {
				token = jsontext.String(fmt.Sprint(redacted, position))
			}
		case kind == '"':
			text := token.String()
			token = jsontext.String(red.text(fieldPath(dec.StackPointer()), text))
		case kind == '0':
			text := token.String()
			if path := fieldPath(dec.StackPointer()); !numberField.MatchString(path) && !keywordField.MatchString(path) {
				text = "0"
			}
			if enc.WriteValue(jsontext.Value(text)) != nil {
				return nil
			}
			continue
		}
		if err != nil || enc.WriteToken(token) != nil {
			return nil
		}
	}
}

// fieldPath joins the names that lead to a value, without array indexes.
func fieldPath(pointer jsontext.Pointer) string {
	var path strings.Builder
	for name := range pointer.Tokens() {
		if strings.Trim(name, "0123456789") != "" {
			path.WriteString("." + strings.NewReplacer("_", "", ".", "-").Replace(strings.ToLower(name)))
		}
	}
	return path.String()
}

func (red *redactor) text(path, text string) string {
	if blank, ok := blankEncoded(text); ok {
		return blank
	}
	switch {
	case text == "" || text == red.reference:
		return text
	case strings.HasPrefix(text, "https://") || strings.HasPrefix(text, "http://"):
		return red.link(text)
	case postalField.MatchString(path):
		return red.postalCode(text)
	case idField.MatchString(path):
		return red.pseudonym(strings.TrimSpace(strings.ReplaceAll(text, "&#xD;", "")))
	case keywordField.MatchString(path):
		return keyword(strings.TrimSpace(strings.ReplaceAll(text, "&#xD;", "")))
	case numberField.MatchString(path) && numberText.MatchString(text), timeField.MatchString(path) && timeText.MatchString(text),
		strings.HasSuffix(path, ".state") && progressText.MatchString(text):
		return text
	case messageField.MatchString(path):
		return word.ReplaceAllStringFunc(text, func(w string) string {
			if messageWord.MatchString(strings.ToLower(w)) {
				return w
			}
			return "*"
		})
	}
	return redacted
}

// link replaces a URL, which may open a label without credentials, by one on the replay's host.
func (red *redactor) link(text string) string {
	u, err := url.Parse(text)
	if err != nil {
		return redacted
	}
	if _, ok := red.links[u.String()]; !ok {
		red.links[u.String()] = fmt.Sprint("/files/", len(red.links)+1)
	}
	return replayURL + red.links[u.String()]
}
