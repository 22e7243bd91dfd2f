package apidocs

import (
	"encoding/json/v2"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// patternValues returns the values that a pattern such as ^([pP][dD][fF]|[zZ][pP][lL])?$ accepts in any case.
// It returns nil for any other kind of pattern.
func patternValues(pattern string) []string {
	lower := regexp.MustCompile(`\[([a-z])[A-Z]\]`).ReplaceAllString(pattern, "$1")
	if lower == pattern {
		return nil
	}
	return strings.Split(strings.Trim(lower, "^()?$"), "|")
}

// Some fields have fixed values but no enum, because the server accepts those values in any case. The reference shows
// such a field's description, so the description must name each value. test/browser checks the rendered page.
func TestDescriptionsNameEveryFixedValue(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../httpapi/openapi.json")
	require.NoError(t, err)
	var contract struct {
		Components struct {
			Schemas map[string]struct {
				Properties map[string]struct {
					Description string `json:"description"`
					Pattern     string `json:"pattern"`
				} `json:"properties"`
			} `json:"schemas"`
		} `json:"components"`
	}
	require.NoError(t, json.Unmarshal(text, &contract))
	schemas := contract.Components.Schemas

	// These fields have no pattern to take the values from.
	fixed := map[string][]string{
		"LabelRequest.alcohol": {string(carrier.AlcoholToConsumer), string(carrier.AlcoholToLicensee)},
		"Failover.strategy":    {"in_order", "cheapest"},
		"ExportFiling.b13a":    {"not_required", "manually_attached", "filed_electronically", "summary_reporting"},
		"Settled.verdict":      {"bought", "not_bought_try_again", "not_bought_give_up"},
	}
	for _, goods := range carrier.AllDangerousGoods() {
		fixed["LabelRequest.dangerous_goods"] = append(fixed["LabelRequest.dangerous_goods"], string(goods))
	}
	for object, schema := range schemas {
		for name, field := range schema.Properties {
			if values := patternValues(field.Pattern); values != nil {
				fixed[object+"."+name] = values
			}
		}
	}
	require.Equal(t, []string{"4x6", "a6", "a4", "letter"}, fixed["LabelRequest.label_size"])

	// A stored order and a request for rates repeat the order's fields. Rates ignore the priority.
	for name := range schemas["LabelRequest"].Properties {
		for _, object := range []string{"StoredOrderFields", "RatesRequest"} {
			if at := object + "." + name; fixed[at] == nil && at != "RatesRequest.priority" {
				fixed[at] = fixed["LabelRequest."+name]
			}
		}
	}

	for at, values := range fixed {
		object, name, _ := strings.Cut(at, ".")
		for _, value := range values {
			if !strings.Contains(schemas[object].Properties[name].Description, "`"+value+"`") {
				t.Errorf("the description of %s does not name the value %s", at, value)
			}
		}
	}
}
