package shippable

import (
	"slices"
	"strings"
	"uuid"
)

// Standing is what a read says about a label's place in its parcel. The lists are separated by spaces, so that it is comparable.
type Standing struct {
	Obstacles, Confirmations string
	ReplacedBy               uuid.UUID
	Return, HasVersions      bool
	HeldByOperator           bool
}

// AllObstacles returns the field Obstacles as a list.
func (s Standing) AllObstacles() (all Obstacles) {
	for o := range strings.FieldsSeq(s.Obstacles) {
		all = append(all, Obstacle(o))
	}
	return all
}

// CanStopParcel reports whether cancelling the label's order would stop its parcel, which no cancellation has stopped yet.
func (s Standing) CanStopParcel() bool {
	return !slices.ContainsFunc(s.AllObstacles(), Obstacles{Replaced, BeingReplaced, Cancelled}.Has)
}

// StandingOf returns SQL for a label's [Standing], as JSON.
func StandingOf(l string) string {
	return overVersions(l, `json_build_object(
		'Obstacles', array_to_string(`+obstacles(l)+`, ' '), 'Confirmations', array_to_string(`+confirmations(l)+`, ' '),
		'ReplacedBy', `+replacedBy+`, 'Return', is_return(`+l+`.intent_id), 'HasVersions', count(*) > 0,
		'HeldByOperator', `+l+`.held AND `+l+`.held_by_operator)`)
}

// Active is the [Status] of a live label.
const Active = "active"

// Status returns the API's status of a label: active if it is live, and otherwise its obstacle. The released field has no value
// for the other obstacles.
func Status(voidState string, discarded bool) string {
	switch {
	case voidState == "voided":
		return string(Voided)
	case voidState == "requested" || voidState == "in_doubt":
		return string(Voiding)
	case discarded:
		return string(Discarded)
	}
	return Active
}

// StatusConditions is [Status] in SQL. Each rare status implies the predicate of a partial index. The common one
// uses negations, which Postgres expects to match most rows even without statistics.
var StatusConditions = map[string]string{
	"":          "true",
	"active":    "void_state NOT IN ('requested', 'in_doubt', 'voided') AND num_nulls(discarded) <> 0",
	"voiding":   `void_state COLLATE "POSIX" IN ('requested', 'in_doubt')`, // The collation selects the index of void states.
	"voided":    "void_state = 'voided'",
	"discarded": "void_state NOT IN ('requested', 'in_doubt', 'voided') AND discarded IS NOT NULL",
}
