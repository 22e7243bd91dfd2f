package native_test

import (
	"encoding/json/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/simulator/internal/simtest"
	"waybill/simulator/internal/wire"
)

func TestBuyChargesBeforeResponding(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	status, label := s.Buy(t, "REF1", "Idempotency-Key", "carrier:c:k")
	require.Equal(t, 201, status)
	require.Equal(t, "REF1", label["reference"])
	require.EqualValues(t, 645, label["cost_cents"])
	want := []simulator.Entry{{
		Seq: 1, Kind: simulator.Charge, LabelID: label["label_id"].(string), CarrierKey: "carrier:c:k", Reference: "REF1",
		TrackingNo: label["tracking_no"].(string), AmountCents: 645, Currency: "USD", At: simtest.Epoch(),
	}}
	require.Equal(t, want, s.Entries())

	_, raw := s.CallRaw(t, "GET", "/_sim/ledger", "")
	var shown simulator.Entry
	require.NoError(t, json.Unmarshal(raw, &shown, json.RejectUnknownMembers(true)))
	require.Equal(t, want[0], shown)
}

func TestKeyedMode(t *testing.T) {
	t.Parallel()
	key := []string{"Idempotency-Key", "carrier:c:k"}

	t.Run("SameKeySameBodyIsTheStoredResponse", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, nil)
		_, first := s.CallRaw(t, "POST", "/labels", simtest.Order("REF1"), key...)
		status, second := s.CallRaw(t, "POST", "/labels", simtest.Order("REF1"), key...)
		require.Equal(t, 201, status)
		require.Equal(t, string(first), string(second))
		require.Len(t, s.Entries(), 1)
	})
	t.Run("SameKeyOtherBodyConflicts", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, nil)
		s.Buy(t, "REF1", key...)
		status, resp := s.Buy(t, "REF2", key...)
		require.Equal(t, 409, status)
		require.Equal(t, "key_mismatch", resp["code"])
		require.Len(t, s.Entries(), 1)
	})
	t.Run("ManyAtOnceChargeOnce", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, nil)
		var wg sync.WaitGroup
		responses := make([]string, 32)
		for i := range responses {
			wg.Go(func() {
				_, raw := s.CallRaw(t, "POST", "/labels", simtest.Order("REF1"), key...)
				responses[i] = string(raw)
			})
		}
		wg.Wait()
		require.Len(t, s.Entries(), 1)
		for _, resp := range responses {
			require.Equal(t, responses[0], resp)
		}
	})
	t.Run("StoredResponseIsNeitherRefusedNorRepriced", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, nil)
		_, first := s.Buy(t, "REF1", key...)
		for _, fault := range []simulator.Fault{simulator.Refuse, simulator.OverPrice} {
			require.NoError(t, s.SetFaults(simulator.Faults{Rules: []simulator.Rule{{Fault: fault}}}))
			_, again := s.Buy(t, "REF1", key...)
			require.Equal(t, first, again)
		}
	})
	t.Run("KeyIsForgottenAfterItsWindow", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, func(c *simulator.Config) { c.Faults.KeyWindowMS = 1000 })
		s.Buy(t, "REF1", key...)
		s.Advance(999 * time.Millisecond)
		s.Buy(t, "REF1", key...)
		require.Len(t, s.Entries(), 1)
		s.Advance(time.Millisecond)
		s.Buy(t, "REF1", key...)
		require.Len(t, s.Entries(), 2)
	})
	t.Run("WithoutKeyEveryCallCharges", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, nil)
		s.Buy(t, "REF1")
		s.Buy(t, "REF1")
		require.Len(t, s.Entries(), 2)
	})
}

func TestOtherModesIgnoreTheKey(t *testing.T) {
	t.Parallel()
	for _, mode := range []simulator.Mode{simulator.Lookup, simulator.Blind} {
		t.Run(string(mode), func(t *testing.T) {
			t.Parallel()
			s := simtest.New(t, func(c *simulator.Config) { c.Faults.Mode = mode })
			s.Buy(t, "REF1", "Idempotency-Key", "carrier:c:k")
			s.Buy(t, "REF1", "Idempotency-Key", "carrier:c:k")
			require.Len(t, s.Entries(), 2)
			require.Equal(t, "carrier:c:k", s.Entries()[1].CarrierKey, "the ledger still records the key")
			status, _ := s.Call(t, "GET", "/labels?reference=REF1", "")
			require.Equal(t, map[simulator.Mode]int{simulator.Lookup: 200, simulator.Blind: 404}[mode], status)
		})
	}
}

func TestLookupLag(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, func(c *simulator.Config) { c.Faults = simulator.Faults{Mode: simulator.Lookup, LookupLagMS: 5000} })
	s.Buy(t, "REF1")
	s.Buy(t, "REF2")
	_, found := s.Call(t, "GET", "/labels?reference=REF1", "")
	require.Empty(t, found["labels"])
	s.Advance(5 * time.Second)
	_, found = s.Call(t, "GET", "/labels?reference=REF1", "")
	require.Len(t, found["labels"], 1)
}

func TestVoid(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	_, label := s.Buy(t, "REF1")
	path := "/labels/" + label["label_id"].(string) + "/void"

	status, resp := s.Call(t, "POST", path, "")
	require.Equal(t, 200, status)
	require.Equal(t, "voided", resp["status"])
	_, resp = s.Call(t, "POST", path, "")
	require.Equal(t, map[string]any{"status": "refused", "code": "already_voided"}, resp)
	status, _ = s.Call(t, "POST", "/labels/lbl_none/void", "")
	require.Equal(t, 404, status)

	require.Len(t, s.Entries(), 2)
	require.Equal(t, simulator.Void, s.Entries()[1].Kind)
	_, found := s.Call(t, "GET", "/labels?reference=REF1", "")
	require.Equal(t, "voided", found["labels"].([]any)[0].(map[string]any)["status"])
}

// A key is bound to one void or one purchase, also after a restart.
func TestVoidUnderAKey(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	_, label := s.Buy(t, "REF1", "Idempotency-Key", "buy1")
	_, other := s.Buy(t, "REF2")
	void := func(label map[string]any, key string) (int, map[string]any) {
		return s.Call(t, "POST", "/labels/"+label["label_id"].(string)+"/void", "{}", "Idempotency-Key", key)
	}
	status, _ := void(label, strings.Repeat("k", 256))
	require.Equal(t, 400, status)
	for range 2 {
		for range 2 {
			status, resp := void(label, "void1")
			require.Equal(t, 200, status)
			require.Equal(t, map[string]any{"status": "voided"}, resp)
		}
		for _, key := range []string{"void1", "buy1"} {
			status, resp := void(other, key)
			require.Equal(t, 409, status)
			require.Equal(t, "key_mismatch", resp["code"])
		}
		status, resp := s.Buy(t, "REF1", "Idempotency-Key", "void1")
		require.Equal(t, 409, status)
		require.Equal(t, "key_mismatch", resp["code"])
		require.Len(t, s.Entries(), 3)
		require.Equal(t, "void1", s.Entries()[2].CarrierKey)
		s.Restart(t)
	}
	require.NoError(t, s.SetFaults(simulator.Faults{Mode: simulator.Lookup}))
	_, resp := void(label, "void1")
	require.Equal(t, "already_voided", resp["code"], "the key is not honoured")
}

func TestBuyRejectsInvalidOrders(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	good := simtest.Order("REF1")
	for name, body := range map[string]string{
		"NotJSON":        "{",
		"UnknownField":   strings.Replace(good, `"service"`, `"gift": true, "service"`, 1),
		"NoReference":    strings.Replace(good, "REF1", "", 1),
		"LongReference":  strings.Replace(good, "REF1", strings.Repeat("R", 36), 1),
		"UnknownService": strings.Replace(good, "ground", "teleport", 1),
		"TooHeavy":       strings.Replace(good, "1450", "70001", 1),
		"WeightIsText":   strings.Replace(good, "1450", `"1450"`, 1),
		"UnknownFormat":  strings.Replace(good, "zpl", "gif", 1),
		"NoAddress":      strings.Replace(good, `"ship_to": `+simtest.Address, `"ship_to": null`, 1),
		"LineTooLong":    strings.Replace(good, `"name": "N"`, `"name": "`+strings.Repeat("N", 36)+`"`, 1),
		"FlatParcel":     strings.Replace(good, `"service"`, `"dimensions_mm": {"length": 1, "width": 1, "height": 0}, "service"`, 1),
		"Huge":           strings.Repeat(" ", wire.MaxBody) + good,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			status, resp := s.Call(t, "POST", "/labels", body)
			require.Equal(t, 400, status)
			require.Equal(t, "invalid_request", resp["code"])
		})
	}
	t.Run("LongKey", func(t *testing.T) {
		t.Parallel()
		status, _ := s.Buy(t, "REF1", "Idempotency-Key", strings.Repeat("k", 256))
		require.Equal(t, 400, status)
	})
	t.Cleanup(func() { require.Empty(t, s.Entries()) })
}

func TestSecret(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, func(c *simulator.Config) { c.Secret = "s" })
	status, _ := s.Buy(t, "REF1")
	require.Equal(t, 401, status)
	status, _ = s.Buy(t, "REF1", "Authorization", "Bearer t")
	require.Equal(t, 401, status)
	status, _ = s.Buy(t, "REF1", "Authorization", "Bearer s")
	require.Equal(t, 201, status)
}
