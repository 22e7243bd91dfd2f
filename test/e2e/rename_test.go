package e2e

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/rig"
	"waybill/test/testfile"
)

// TestRenameDuringARollingRestart renames a paused account while processes with both names run.
func TestRenameDuringARollingRestart(t *testing.T) {
	t.Parallel()
	carrier := startCarrier(t, simulator.Faults{}, hooks{})
	path := writeCarriers(t, carrier.url, simulator.Keyed, rig.CarrierTimeout)
	s := newStack(t, carrier, settings{carriers: path})
	oldAPI, oldWorker := s.startAPI(), s.startWorker()
	send := func(api *process, n int, name string, header ...string) answer {
		o := orderOf(n)
		o.body = strings.Replace(o.body, `"sim"`, `"`+name+`"`, 1)
		a, err := s.post(t.Context(), api, o, header...)
		require.NoError(t, err)
		return a
	}
	wait := []string{"Prefer", "wait=30"}
	before := send(oldAPI, 1, "sim", wait...)
	require.Equal(t, http.StatusCreated, before.status)
	s.operate("accounts", "pause", "sim", "--actor=ada", "--why=test")
	s.awaitCount(1, `SELECT count(*) FROM carrier_accounts WHERE paused_by IS NOT NULL`)
	require.Equal(t, http.StatusAccepted, send(oldAPI, 2, "sim").status)

	text := testfile.Read(t, path)
	require.NoError(t, os.WriteFile(path, []byte(strings.NewReplacer("name: sim", "name: main", "carrier: sim", "carrier: main").Replace(text)), 0o600))
	api := s.startAPI()
	s.startWorker()
	require.Contains(t, string(send(api, 3, "main").body), `"carrier":"main"`)
	require.Equal(t, http.StatusAccepted, send(api, 4, "sim").status, "the former name is accepted")
	s.awaitCount(3, `SELECT count(*) FROM dispatch_tickets WHERE carrier = 'sim'`)
	require.Regexp(t, `DETAIL\nmain +paused +[1-9]\d+ +- +ada: test; id sim$`, s.operate("accounts", "list"))
	require.Equal(t, 1, s.count(`SELECT count(*) FROM audit_log WHERE action = 'account.rename'`))

	oldAPI.terminate()
	oldWorker.terminate()
	require.Equal(t, 2, s.count(`SELECT count(*) FROM processes`))
	require.Zero(t, s.count(`SELECT count(*) FROM earlier_release_accounts`))
	s.operate("accounts", "resume", "main", "--actor=ada", "--why=test")
	s.awaitCount(4, `SELECT count(*) FROM labels WHERE carrier = 'sim'`)
	require.Equal(t, string(before.body), string(send(api, 1, "sim").body))
	require.Contains(t, string(send(api, 2, "sim").body), `"carrier":"main"`)
	for _, name := range []string{"main", "sim"} {
		list, err := s.do(t.Context(), http.MethodGet, api.URL+"/v1/labels?carrier="+name, "")
		require.NoError(t, err)
		require.Equal(t, 4, strings.Count(string(list.body), `"tracking_no"`))
	}
	for _, id := range s.labels() {
		_, err := s.do(t.Context(), http.MethodDelete, api.URL+"/v1/labels/"+id, "")
		require.NoError(t, err)
	}
	s.awaitCount(4, `SELECT count(*) FROM labels WHERE void_state = 'voided'`)
	require.Len(t, carrier.charges(), 4)
	for reference, charges := range carrier.charges() {
		require.Len(t, charges, 1, reference)
	}
}

// TestRemovedAccount removes an account that has a parked order with an alternative, and one without.
func TestRemovedAccount(t *testing.T) {
	t.Parallel()
	carrier := startCarrier(t, simulator.Faults{}, hooks{})
	entry := func(name string) string {
		return `{name: ` + name + `, kind: sim, base_url: "` + carrier.url + `", account: SIM-1, currency: USD, class: keyed}`
	}
	s := newStack(t, carrier, settings{carriers: writeEntries(t, "sim", entry("sim"), entry("spare"))})
	api, first := s.startAPI(), s.startWorker()
	for _, name := range []string{"sim", "spare"} {
		s.operate("accounts", "pause", name, "--actor=ada", "--why=test")
	}
	movable := orderOf(1)
	movable.body = strings.Replace(movable.body, `"carrier"`, `"failover": {"alternatives": [{"carrier": "spare", "service": "ground"}]}, "carrier"`, 1)
	var last answer
	for _, o := range []order{movable, orderOf(2)} {
		var err error
		last, err = s.post(t.Context(), api, o)
		require.NoError(t, err)
	}
	s.awaitCount(2, `SELECT count(*) FROM dispatch_tickets`)
	first.terminate()
	s.operate("accounts", "resume", "spare", "--actor=ada", "--why=test")
	s.exec(`INSERT INTO unserved_accounts VALUES ('sim', now() - interval '1 minute', now() + interval '1 minute')`)

	s.startWorkerWith("WAYBILL_CARRIERS=" + writeEntries(t, "spare", entry("spare")))
	s.awaitCount(1, `SELECT count(*) FROM labels WHERE carrier = 'spare'`)
	s.awaitCount(1, `SELECT count(*) FROM dispatch_tickets WHERE wake_at IS NULL`)
	require.Regexp(t, `sim +removed .* 1 waiting order`, s.operate("accounts", "list"))
	intent, err := s.do(t.Context(), http.MethodGet, api.URL+"/v1/intents/"+last.intentID(), "")
	require.NoError(t, err)
	require.Contains(t, string(intent.body), `"reason":"account_removed"`)

	s.startWorker()
	s.operate("accounts", "resume", "sim", "--actor=ada", "--why=test")
	s.awaitCount(1, `SELECT count(*) FROM labels WHERE carrier = 'sim'`)
	require.Len(t, carrier.charges(), 2)
}
