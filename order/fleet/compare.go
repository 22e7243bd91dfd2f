package fleet

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Subject is what processes can disagree about. The values label a metric.
type Subject string

// The subjects.
const (
	Version       Subject = "version"
	Carriers      Subject = "carriers"
	DocumentStore Subject = "document_store"
)

// Disagreement is one setting that differs between processes.
type Disagreement struct {
	Subject Subject

	// Setting names it, such as "account ups", and Detail says which processes have which value.
	Setting, Detail string
}

// Remedy says how to end the disagreement.
func (d Disagreement) Remedy() string {
	switch d.Subject {
	case Version:
		return "Finish the upgrade."
	case DocumentStore:
		return "Give every API and worker the same WAYBILL_DOCUMENT_STORE."
	default:
		return "Give every API and worker the same carriers.yaml, and restart those that have an older one."
	}
}

// EarlierRelease stands for the version of an outdated worker.
const EarlierRelease = "an earlier release"

// Disagreements compares the processes with each other.
func (s Snapshot) Disagreements() []Disagreement {
	versions := slices.Clone(s.Processes)
	if s.EarlierAt != nil {
		versions = append(versions, Process{Program: Worker, Version: EarlierRelease})
	}
	return slices.Concat(
		compare(versions, Version, "version", func(p Process) string { return p.Version }),
		compareCarriers(s.Processes),
		compare(s.Processes, DocumentStore, "document store", func(p Process) string { return cmp.Or(p.DocumentStore, "Postgres") }),
	)
}

// DisagreementsWith compares the processes with a carriers file that none of them may have loaded.
func (s Snapshot) DisagreementsWith(file Process) []Disagreement {
	file.Program = "this file"
	return compareCarriers(append(slices.Clone(s.Processes), file))
}

func compareCarriers(processes []Process) []Disagreement {
	accounts := map[string]Account{}
	for _, p := range processes {
		maps.Copy(accounts, p.Accounts)
	}
	var all []Disagreement
	for _, id := range slices.Sorted(maps.Keys(accounts)) {
		all = append(all, compare(processes, Carriers, "account "+id, func(p Process) string {
			switch a, configured := p.Accounts[id]; {
			case !configured:
				return "not configured"
			case a.Name != id:
				return fmt.Sprintf("named %s with settings %.8s", a.Name, a.Settings)
			default:
				return fmt.Sprintf("settings %.8s", a.Settings)
			}
		})...)
	}
	return append(all, compare(processes, Carriers, "default carrier, sender or methods", func(p Process) string {
		return fmt.Sprintf("settings %.8s", p.Defaults)
	})...)
}

// maxListed bounds the processes that are named for one value.
const maxListed = 3

// compare returns one disagreement, or none if all processes have the same value.
func compare(processes []Process, subject Subject, setting string, value func(Process) string) []Disagreement {
	holders := map[string][]string{}
	for _, p := range processes {
		name := p.Program
		if p.Host != "" {
			name += " on " + p.Host
		}
		holders[value(p)] = append(holders[value(p)], name)
	}
	if len(holders) < 2 {
		return nil
	}
	var parts []string
	for _, v := range slices.Sorted(maps.Keys(holders)) {
		names := holders[v]
		if more := len(names) - maxListed; more > 0 {
			names = append(names[:maxListed], fmt.Sprint(more, " more"))
		}
		parts = append(parts, v+" ("+strings.Join(names, ", ")+")")
	}
	return []Disagreement{{subject, setting, strings.Join(parts, "; ")}}
}
