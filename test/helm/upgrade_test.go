//go:build helm

package helm

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOneTagUpgradesEverything(t *testing.T) {
	t.Parallel()
	images := func(flags ...string) []string {
		manifests := render(t, append(values("carrier"), flags...)...)
		const image = "spec.template.spec.containers[0].image"
		require.Contains(t, field[map[string]string](t, manifests, "name: waybill-migrate", "$.metadata.annotations")["helm.sh/hook"], "pre-upgrade")
		return []string{
			field[string](t, manifests, "name: waybill-migrate", "$."+image),
			field[string](t, manifests, "name: waybill-worker", "$."+image),
			field[string](t, manifests, "name: waybill-reconcile", "$.spec.jobTemplate."+image),
			field[string](t, manifests, "name: waybill-api", "$."+image),
		}
	}
	require.Equal(t, []string{"waybill:new", "waybill:new", "waybill:new", "waybill:new"}, images("--set=image.tag=new"))
	require.Equal(t, []string{"waybill:new", "waybill:new", "waybill:new", "waybill:old"}, images("--set=image.tag=new,api.tag=old"))
}

func TestNotesWarn(t *testing.T) {
	t.Parallel()
	notes := func(set string) string {
		out := must(t, nil, append([]string{"helm", "install", "waybill", chart, "--dry-run=client"},
			append(values("carrier"), "--set=monitoring.rules=true,reconcile.volumeClaim=reports", "--set="+set)...)...)
		_, text, found := strings.Cut(out, "\nNOTES:\n")
		require.True(t, found)
		return text
	}
	require.NotContains(t, notes("image.tag=new"), "WARNING")
	for _, set := range []string{"api.tag=old", "monitoring.rules=false", "reconcile.volumeClaim="} {
		name, _, _ := strings.Cut(set, "=")
		require.Contains(t, notes(set), "WARNING: "+name)
	}
}
