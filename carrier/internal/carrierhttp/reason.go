package carrierhttp

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/carrier"
)

// Carriers' errors differ mainly in the names of their parts, so one reader serves them all. It reads only the parts
// listed here. Others, such as the corrected address in EasyPost's suggestion, may hold personal data that is not in
// the order and therefore cannot be redacted.
var (
	fieldPaths  = []string{"field", "field_name", "source.parameter", "key"}
	textPaths   = []string{"error_description", "detail", "message", "title", "value", "error"}
	nestedPaths = []string{"response", "rate_response", "output", "message", "error", "errors", "details", "parameterList", "alerts"}
)

// These limits bound the work on a huge response.
const (
	maxProblems = 20
	maxNesting  = 8
)

// A message has only 300 bytes, so text that tells the reader nothing is removed.
var (
	// emptyHeading matches the headings of USPS and FedEx, which are dropped if details follow.
	emptyHeading = regexp.MustCompile(`^(Bad Request|Validation failed for object='\w+'\. Error count: \d+)$`)
	uspsPreamble = regexp.MustCompile(`^OASValidation .*? failed with reason: `)
	fedexPrefix  = regexp.MustCompile(`^\w+\.\w+VO\.(requestedShipment\.)?`)
)

// fieldList matches one or more paths in a request, such as recipients[0].address.city.
var fieldList = regexp.MustCompile(`^[a-z][\w.\[\]]*( ?[,/] ?[a-z][\w.\[\]]*)*$`)

// problem is one error in a response. Its field may be empty.
type problem struct{ field, text string }

// Reason describes the errors in the response, as [Reason] does. It is empty unless the body is complete JSON.
func (a Answer) Reason(s carrier.Shipment) string { return Reason([]byte(a.TrackingBody().Raw), s) }

// Reason describes all the errors in a JSON value, each after the name of its field, without the shipment's personal
// data. A field's name is not redacted, because a company called City Cycles would otherwise hide the field city.
func Reason(value []byte, s carrier.Shipment) string {
	problems := appendProblems(nil, gjson.ParseBytes(value), maxNesting)
	var reason string
	for _, p := range problems {
		if len(problems) > 1 && emptyHeading.MatchString(p.text) {
			continue
		}
		if !fieldList.MatchString(p.field) {
			p.field = Redact(p.field, s)
		}
		reason = join(reason, "; ", join(p.field, ": ", Redact(p.text, s)))
	}
	return carrier.Sanitise(reason)
}

func appendProblems(problems []problem, v gjson.Result, depth int) []problem {
	if depth == 0 || len(problems) >= maxProblems {
		return problems
	}
	if v.IsArray() {
		for _, element := range v.Array() {
			problems = appendProblems(problems, element, depth-1)
		}
		return problems
	}
	p := problem{
		field: fedexPrefix.ReplaceAllString(firstString(v, fieldPaths...), ""),
		text:  uspsPreamble.ReplaceAllString(cmp.Or(v.Str, firstString(v, textPaths...)), ""),
	}
	if i := slices.Index(problems, problem{text: p.text}); i >= 0 {
		problems[i] = p // A detail repeats its heading, and may add the field.
	} else if p != (problem{}) && !slices.Contains(problems, p) {
		problems = append(problems, p)
	}
	for _, path := range nestedPaths {
		if nested := v.Get(path); v.IsObject() && nested.Type == gjson.JSON {
			problems = appendProblems(problems, nested, depth-1)
		}
	}
	return problems
}

// firstString returns the first string at one of an object's paths that is not empty.
func firstString(v gjson.Result, paths ...string) string {
	for _, path := range paths {
		if text := v.Get(path).Str; v.IsObject() && text != "" {
			return text
		}
	}
	return ""
}

// join puts the separator between two texts unless one is empty. After a sentence, it uses a space instead.
func join(first, separator, second string) string {
	switch {
	case first == "" || second == "":
		separator = ""
	case strings.ContainsAny(first[len(first)-1:], ".?!"):
		separator = " "
	}
	return first + separator + second
}
