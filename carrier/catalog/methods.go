package catalog

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/internal/suggest"
)

// The strategies of a method.
const (
	InOrder  = "in_order"
	Cheapest = "cheapest"
)

// MaxChoices is the most choices that a method or an order can have.
const MaxChoices = 5

// maxMethodName is the longest name of a method, in characters.
const maxMethodName = 64

// Method is a named list of choices, which an order can give instead of its own.
type Method struct {
	Name, Strategy string

	// MaxTransitDays is the transit time that Cheapest prefers to a lower price, or 0.
	MaxTransitDays int

	Choices []Choice
}

// Choice is one service at one account.
type Choice struct {
	Carrier string `yaml:"carrier"`
	Service string `yaml:"service"`
}

// methodSection is one method in carriers.yaml.
type methodSection struct {
	Strategy       string   `yaml:"strategy"`
	MaxTransitDays *int     `yaml:"max_transit_days"`
	Choices        []Choice `yaml:"choices"`
}

// Method returns the named method with the choices that the catalog's caller may use, and with their service codes. It
// reports false if there are none.
//
// It leaves out a test account beside a real one. [Load] refuses that mixture, but cannot know a connector's environment.
func (c *Catalog) Method(name string) (Method, bool) {
	m, whole := c.methods[name], cmp.Or(c.whole, c)
	listed := m.Choices
	m.Choices = nil
	for _, choice := range listed {
		if _, visible := c.carriers[choice.Carrier]; visible && !whole.isTestBeside(choice, listed) {
			m.Choices = append(m.Choices, Choice{choice.Carrier, c.ServiceCode(choice.Carrier, choice.Service)})
		}
	}
	return m, len(m.Choices) > 0
}

// Methods returns the methods that [Catalog.Method] finds, ordered by name.
func (c *Catalog) Methods() (all []Method) {
	for _, name := range slices.Sorted(maps.Keys(c.methods)) {
		if m, ok := c.Method(name); ok {
			all = append(all, m)
		}
	}
	return all
}

// NotAMethod returns the text of the field error for a name that no method has.
func (c *Catalog) NotAMethod(name string) string {
	var names []string
	for _, m := range c.Methods() {
		names = append(names, m.Name)
	}
	if len(names) == 0 {
		return "must be a method in carriers.yaml, but none is configured for this caller"
	}
	return strings.TrimSuffix("must be one of "+strings.Join(names, ", ")+"."+suggest.Hint(name, names), ".")
}

// CheckMethod returns the mistakes in the named method's choices. It checks a choice at a connector only once that connector
// has declared its services and its environment.
func (c *Catalog) CheckMethod(name string) error {
	var declared []Choice
	list := checklist{prefix: "choices: "}
	listed := c.methods[name].Choices
	for i, choice := range listed {
		account, known := c.Carrier(choice.Carrier)
		switch {
		case !known:
			list.require(false, "%w", notOneOf("carrier", choice.Carrier, c.Names()))
		case strings.TrimSpace(choice.Service) == "":
			list.require(false, "%s: service: is required", choice.Carrier)
		case slices.ContainsFunc(listed[:i], func(earlier Choice) bool { return c.sameChoice(earlier, choice) }):
			list.require(false, "%s %s is listed twice", choice.Carrier, choice.Service)
		case !connector.Undeclared(account):
			declared = append(declared, choice)
		}
	}
	for _, choice := range declared {
		problem := c.unknownService(choice)
		list.require(problem == "", "%s %s: service: %s", choice.Carrier, choice.Service, problem)
		list.require(!c.isTestBeside(choice, declared), "%s sells test labels, and another choice sells real ones. List only one kind", choice.Carrier)
	}
	return errors.Join(list.errs...)
}

func (c *Catalog) sameChoice(a, b Choice) bool {
	return a.Carrier == b.Carrier && strings.EqualFold(c.ServiceCode(a.Carrier, a.Service), c.ServiceCode(b.Carrier, b.Service))
}

// isTestBeside reports whether a choice sells test labels while one of the others sells real ones.
func (c *Catalog) isTestBeside(choice Choice, others []Choice) bool {
	own := c.Environment(choice.Carrier)
	return slices.ContainsFunc(others, func(other Choice) bool { return own.IsTestBeside(c.Environment(other.Carrier)) })
}

// unknownService says why the choice's account sells its service on no route, or returns "".
func (c *Catalog) unknownService(choice Choice) string {
	s, _, problems := c.Normalize(choice.Carrier, carrier.Shipment{Service: choice.Service}, "", time.Time{})
	for _, p := range problems {
		if p.Pointer == "/service" && !slices.Contains(c.Limits(choice.Carrier).Services, s.Service) {
			return p.Detail
		}
	}
	return ""
}

// addMethods adds the file's methods to a catalog that has its accounts. lines comes from [yamlconf.Lines].
func (c *Catalog) addMethods(sections map[string]methodSection, lines map[string]int) error {
	c.methods = map[string]Method{}
	var mistakes []error
	for _, name := range slices.Sorted(maps.Keys(sections)) {
		section := sections[name]
		m := Method{Name: name, Strategy: cmp.Or(section.Strategy, InOrder), Choices: section.Choices}
		list := checklist{prefix: fmt.Sprintf("line %d: method %q: ", lines["methods."+name], name)}
		list.require(namePattern.MatchString(name) && len(name) <= maxMethodName,
			"the name must be at most %d lower-case letters and digits, with single - or _ between them", maxMethodName)
		list.require(m.Strategy == InOrder || m.Strategy == Cheapest, "%w", notOneOf("strategy", m.Strategy, []string{InOrder, Cheapest}))
		if days := section.MaxTransitDays; days != nil {
			m.MaxTransitDays = *days
			list.require(*days > 0, "max_transit_days: must be at least 1")
			list.require(m.Strategy == Cheapest, "max_transit_days: needs strategy: cheapest, because only quotes state transit times")
		}
		list.require(len(m.Choices) >= 1 && len(m.Choices) <= MaxChoices, "choices: must list 1 to %d choices", MaxChoices)
		c.methods[name] = m
		err := c.CheckMethod(name)
		list.require(err == nil, "%s", strings.ReplaceAll(fmt.Sprint(err), "\n", "\n"+list.prefix))
		mistakes = append(mistakes, list.errs...)
	}
	return errors.Join(mistakes...)
}
