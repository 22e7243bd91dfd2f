//go:build compat

package compat

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/test/stack"
)

// observeEvents records the events that a webhook endpoint receives for each way in which an order or a void ends.
func (b behaviour) observeEvents(t *testing.T, tree string) {
	var mu sync.Mutex
	received := map[int64]map[string]string{} // by order, the type of each event id
	endpoint := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		received[gjson.GetBytes(body, "data.order_id").Int()][r.Header.Get("Webhook-Id")] = gjson.GetBytes(body, "type").Str
	}))
	t.Cleanup(endpoint.Close)
	sim := stack.StartSimulator(t, trackedKind)
	s := newInstallation(t, tree, sim.CarriersFile)
	s.Run(0, "api", "webhooks", "create", "--caller=shop", "--url", endpoint.URL)
	s.Restart(tree)

	settle := func() {
		s.AwaitTrue(`NOT EXISTS (SELECT FROM labels WHERE void_state = 'requested') AND NOT EXISTS (SELECT FROM webhook_deliveries WHERE state = 'due')`)
	}
	twice := func(path func(stack.Response) string) func(stack.Response) {
		return func(label stack.Response) {
			for range 2 {
				s.Send(http.MethodDelete, s.URL+path(label), stack.Order{})
				settle()
			}
		}
	}
	void, cancel := twice(func(label stack.Response) string { return label.Location }), twice(intentPath)
	bought := func(steps ...func(stack.Response)) func(int) {
		return func(id int) {
			label := s.buyVersion(id, 1)
			for _, step := range steps {
				step(label)
			}
		}
	}
	refuse := func(stack.Response) { sim.RefuseVoids.Store(true) }
	scan := func(label stack.Response) { s.scan(sim, label) }
	scanUnnoticed := func(label stack.Response) {
		s.Await("the first check is over", func() bool { return s.scanState(label) == "not_scanned" })
		require.NoError(t, sim.Scan(label.Field("tracking_no")))
	}
	for i, c := range []struct {
		name string
		play func(id int)
	}{
		{"a refused order", func(id int) {
			sim.RefuseNext(stack.SimKind)
			s.Finish(stack.SimKind.Order(id), http.StatusUnprocessableEntity)
		}},
		{"a void", bought(void)},
		{"a refused void", bought(refuse, void)},
		{"a cancellation", bought(cancel)},
		{"a cancellation whose void is refused", bought(refuse, cancel)},
		{"a cancellation after a refused void", bought(refuse, void, cancel)},
		{"a cancellation after a scan", bought(scan, refuse, cancel)},
		{"a cancellation after a scan that tracking has not found yet", bought(scanUnnoticed, refuse, cancel)},
	} {
		events := map[string]string{}
		mu.Lock()
		received[int64(i+1)] = events
		mu.Unlock()
		sim.RefuseVoids.Store(false)
		c.play(i + 1)
		settle()

		mu.Lock()
		var types []string
		for _, name := range events {
			if slices.Contains(types, name) {
				name += " again"
			}
			types = append(types, name)
		}
		mu.Unlock()
		require.NotEmpty(t, types, c.name)
		b["events of "+c.name] = outcome{done: types, response: fmt.Sprint(types)}
	}
}
