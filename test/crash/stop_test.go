//go:build faultinject

package crash

import (
	"uuid"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/shippable"
	"waybill/outbox/stop"
)

// stopped returns a scenario in which the caller stops its shop's order before a round, instead of cancelling one version.
func stopped(class carrier.Class, round int, replies []reply, quickEvents ...string) scenario {
	return scenario{stops: true, cancelBefore: round, replies: replies, caps: new(classes[class]), quickClass: class, quickEvents: quickEvents}
}

// stopEvents are those at which the full matrix breaks such a scenario.
var stopEvents = []string{"stop", "cancel", "revise", "claim", "call", "complete"}

func (s *story) cancel(p *process, id uuid.UUID) error {
	if s.scenario.stops {
		_, err := p.box.Stops.Set(p.ctx, stop.Order{CallerID: s.caller, Parcel: s.order.Parcel}, true, nil)
		return err
	}
	_, err := p.box.Cancel(p.ctx, s.caller, id, "")
	return err
}

// requireStopped checks that no label of the order may ship, and that it accepts no further parcel.
func (s *story) requireStopped() {
	if !s.scenario.stops {
		return
	}
	s.require().Zero(s.count(`SELECT count(*) FROM labels AS l WHERE caller_id = $1 AND NOT `+shippable.Stopped("l"), s.caller), "a label of a stopped order may ship")
	s.require().Equal(1, s.count(`SELECT count(*) FROM order_stops WHERE caller_id = $1 AND stopped AND revision = 2`, s.caller), "the stop was lost or made twice")
	late := s.order
	late.Key, late.Parcel.ParcelNo, late.Parcel.LabelVersion = "late", 2, 1
	answers := make(chan accept.AnswerKind, 20)
	s.retry("a late parcel's request", func(p *process) error {
		a, err := p.box.Orders.Accept(p.ctx, late)
		if err == nil {
			answers <- a.Kind
		}
		return err
	})
	s.require().Equal(accept.Stopped, <-answers)
}
