package console

import (
	"net/http"
	"strconv"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"waybill/caller"
	"waybill/internal/order/printing/printingtest"
)

func TestShowsOnlyTheVersionThatMayShip(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	for n, c := range printingtest.Reprints {
		var intents, labels [2]string
		for i := range 2 {
			order := strconv.Itoa(2*n + i + 1)
			intents[i], labels[i] = v.bought(order, "TRACK"+order)
		}
		printingtest.Replace(t, v.owner, uuid.MustParse(labels[0]), uuid.MustParse(labels[1]))
		v.exec(`UPDATE labels SET `+c.Change+` WHERE label_id = $1`, labels[1])

		ships, other := c.Ships-1, 2-c.Ships
		purchased := v.listed("/orders?view=purchased")
		require.Contains(t, purchased, intents[ships], c.Change)
		require.NotContains(t, purchased, intents[other], c.Change)
		v.get("/labels/"+labels[ships]+"/files/0").requireStatus(t, http.StatusOK)
		v.get("/labels/"+labels[other]+"/files/0").requireStatus(t, http.StatusGone)
	}
}
