package limits

import (
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/internal/suggest"
)

// maxServiceHint bounds the text that is compared with the services. No service code is that long.
const maxServiceHint = 100

// service checks a service code. Its message lists each service by name, with the code after it if they differ.
func (p *Problems) service(l *carrier.Limits, code string) {
	switch {
	case len(l.Services) == 0 && l.ServicePattern != nil:
		p.Unless(Unsupported, l.ServicePattern.MatchString(code), "/service", "must be one of the carrier's service codes; POST /v1/rates lists them")
		return
	case slices.Contains(l.Services, code):
		return
	}
	names, listed := slices.Clone(l.Services), slices.Clone(l.Services)
	for i, offered := range l.Services {
		if name, ok := l.ServiceNames[offered]; ok {
			names[i], listed[i] = name, name+" ("+offered+")"
		}
	}
	p.Add(Unsupported, "/service", "must be one of "+strings.Join(listed, ", ")+serviceHint(code, names))
}

// serviceHint suggests the service that is spelled most like the typed one. It also recognises a carrier's name that
// is in front of only one of them, as in ups_ground for ground, or ground for FEDEX_GROUND.
func serviceHint(typed string, names []string) string {
	if len(typed) > maxServiceHint {
		return ""
	}
	_, bare, _ := strings.Cut(typed, "_")
	for _, name := range names {
		_, bareName, _ := strings.Cut(name, "_")
		if typed != "" && (strings.EqualFold(bare, name) || strings.EqualFold(typed, bareName)) {
			return hint(name, names)
		}
	}
	return hint(typed, names)
}

// hint ends a sentence and suggests the nearest name. It returns "" if no name is near.
func hint(typed string, names []string) string {
	if sentence := suggest.Hint(typed, names); sentence != "" {
		return "." + sentence
	}
	return ""
}
