package nightly

import (
	"slices"

	"waybill/reconcile/evaluate"
	"waybill/storage/accountid"
)

// byID returns a copy of the configuration whose rules, sources and skipped carriers refer to accounts by id.
func (c *Config) byID(names accountid.History) *Config {
	next := *c
	next.rules, next.Skip, next.Sources = map[string]evaluate.Rules{}, nil, slices.Clone(c.Sources)
	for name, rules := range c.rules {
		id := names.ID(name)
		if _, taken := next.rules[id]; !taken || name == names.Name(id) { // The current name takes precedence.
			next.rules[id] = rules
		}
	}
	for _, name := range c.Skip {
		next.Skip = append(next.Skip, names.ID(name))
	}
	for i := range next.Sources {
		s := &next.Sources[i]
		s.Carrier = names.ID(s.Carrier)
		s.options.Carrier, s.options.IDs = s.Carrier, names.IDs()
	}
	return &next
}
