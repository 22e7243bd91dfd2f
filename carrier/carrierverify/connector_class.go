package carrierverify

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/connector"
)

// DescribeDeclaration returns the first lines of a connector's report.
func DescribeDeclaration(d *connector.Declaration) []Check {
	class := "class " + string(d.Class)
	if d.Class == carrier.Keyed && d.KeyWindow() > 0 {
		class += " for " + yamlDuration(d.KeyWindow())
	}
	if d.Sandbox {
		class += ", sandbox"
	}
	checks := []Check{{Name: "declared", Status: Held, Detail: fmt.Sprintf("%s; services %s; formats %s; operations %s",
		class, list(d.Services), list(d.LabelFormats), list(d.Operations))}}
	if len(d.Ignored) > 0 {
		checks = append(checks, Check{Name: "declared", Status: Note, Detail: "Waybill ignores these, so check their spelling: " + list(d.Ignored)})
	}
	return checks
}

// list joins as many values as suit one line.
func list[T ~string](values []T) string {
	const most = 8
	var shown []string
	for _, value := range values[:min(len(values), most)] {
		shown = append(shown, string(value))
	}
	text := cmp.Or(strings.Join(shown, ", "), "none")
	if len(values) > most {
		text += fmt.Sprintf(" and %d more", len(values)-most)
	}
	return text
}

// conclude compares carriers.yaml with the declaration and the evidence, and names the class that the evidence supports.
func (c *connectorRun) conclude(ctx context.Context) {
	configured := c.configured.Capabilities()
	switch err := c.configured.Mismatch(); {
	case err != nil:
		c.report("config", Failed, "%v, so the account buys nothing", err)
	case !c.sells || ctx.Err() != nil:
	case configured.Key != nil && !c.keyHolds:
		c.report("config", Failed, "carriers.yaml says class keyed, which the evidence does not support")
	case configured.Lookup != nil && !c.lookupHolds:
		c.report("config", Failed, "carriers.yaml relies on lookups, which the evidence does not support")
	}
	switch {
	case c.falseRefusal:
		c.report("class", Failed, "no class is safe, because Waybill believes a refusal in every class and may then buy again")
	case ctx.Err() != nil:
		c.report("class", Failed, "not established, because the command was interrupted")
	case !c.sells:
		c.report("class", Failed, "not established, because the purchase failed")
	default:
		class, timings := c.supported()
		check := Check{Name: "class", Status: Held, Detail: "the evidence supports class " + string(class)}
		if declared := c.configured.Declared().Class; class != declared {
			check.Status, check.Detail = Note, check.Detail+", not the declared class "+string(declared)
		}
		check.Detail += ". Set this for the account in carriers.yaml:"
		check.Settings = append([]string{"class: " + string(class)}, timings...)
		c.Report(check)
	}
}

// supported returns the strongest class that held, and its timings as lines of carriers.yaml.
func (c *connectorRun) supported() (class carrier.Class, timings []string) {
	class = carrier.Blind
	if c.lookupHolds {
		class = carrier.ByLookup
	}
	if c.keyHolds {
		class = carrier.Keyed
		if window := c.Carrier.Capabilities().Key.Window; window > 0 {
			timings = append(timings, "key_window: "+yamlDuration(window), "key_margin: "+yamlDuration(min(window/10, time.Hour)))
		}
	}
	if c.lookupHolds {
		// One run says little about a busy day, so the margin is wide, and a longer configured time stays.
		lookup := c.Carrier.Capabilities().Lookup
		lag := max(10*time.Second, (5 * c.lag).Round(time.Second), lookup.Lag)
		timings = append(timings,
			"lookup_lag: "+yamlDuration(lag)+" # raise it if a busy day measures more",
			"lookup_processing: "+yamlDuration(max(2*time.Minute, lookup.Processing))+" # not measured: the longest that a purchase can take")
	}
	return class, timings
}

// yamlDuration writes 24h instead of 24h0m0s.
func yamlDuration(d time.Duration) string {
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(d.String())
}
