package imports

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"io"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// module is the start of every import path of ours.
const module = "waybill/"

type goPackage struct {
	ImportPath string
	Imports    []string
	GoFiles    []string
	Export     string
	DepOnly    bool
}

// TestImports: every package imports only what its layer and the rules allow. Test files are free: they may bring
// together what production code keeps apart.
func TestImports(t *testing.T) {
	t.Parallel()
	packages := list(t)
	require.NotEmpty(t, packages)
	for _, p := range packages {
		t.Run(p.ImportPath, func(t *testing.T) {
			t.Parallel()
			for _, complaint := range judge(p) {
				t.Error(complaint)
			}
		})
	}
}

// TestJudge: the judge does see what it is there to see.
func TestJudge(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		from, imported, want string
	}{
		"ArrowsPointDown":                 {"outbox/accept", "waybill/order", "layer"},
		"UtilitiesKnowNoLabels":           {"internal/loop", "waybill/carrier", "layer"},
		"NoLayerImportsTheClient":         {"app/httpapi", "waybill/client", "layer"},
		"AdaptersKnowNoSimulator":         {"carrier/ups", "waybill/simulator", "layer"},
		"ANewFolderNeedsALayer":           {"util", "time", "no layer"},
		"ALeafUsesTheStandardLibraryOnly": {"carrier", "go.uber.org/zap", "standard library"},
		"TheClientBringsItsBackOffOnly":   {"client", "go.uber.org/zap", "contract only"},
		"TheClientKnowsNoService":         {"client", "waybill/outbox/problem", "contract only"},
		"TheSimulatorKnowsNoService":      {"simulator", "waybill/carrier", "shares no code"},
		"AcceptingKnowsNoWorker":          {"outbox/accept", "waybill/outbox/purchase", "meet only"},
		"AdaptersKnowNoDatabase":          {"carrier/sim", "github.com/jackc/pgx/v5", "no database"},
		"TestHelpersAreForTests":          {"outbox", "github.com/stretchr/testify/require", "tests only"},
		"OrdersKnowNoTransport":           {"order", "net/http", "all interfaces"},
		"CarriersAreIndependent":          {"carrier/ups", "waybill/carrier/usps", "no other carrier"},
		"ALowerLayerPasses":               {"app/httpapi", "waybill/outbox", ""},
		"TheSameLayerPasses":              {"outbox", "waybill/outbox/purchase", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			complaints := judge(goPackage{ImportPath: module + tc.from, Imports: []string{tc.imported}})
			if tc.want == "" {
				require.Empty(t, complaints)
				return
			}
			require.Len(t, complaints, 1)
			require.Contains(t, complaints[0], tc.want)
		})
	}
}

// list asks the go command for the module's packages.
func list(t *testing.T) []goPackage {
	t.Helper()
	return goList(t, "-e", "-json=ImportPath,Imports", "./...")
}

func goList(t *testing.T, args ...string) []goPackage {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"list"}, args...)...)
	cmd.Dir = "../.."
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	require.NoError(t, err)
	var packages []goPackage
	decoder := jsontext.NewDecoder(strings.NewReader(string(out)))
	for {
		var p goPackage
		err := json.UnmarshalDecode(decoder, &p)
		if errors.Is(err, io.EOF) {
			return packages
		}
		require.NoError(t, err)
		packages = append(packages, p)
	}
}

// judge returns the violations among a package's imports.
func judge(p goPackage) []string {
	name := strings.TrimPrefix(p.ImportPath, module)
	if layerOf(name) < 0 && !matches(outside, name) {
		return []string{p.ImportPath + " is in no layer of test/imports/rules_test.go"}
	}
	var violations []string
	for _, imported := range p.Imports {
		if why := objection(name, imported); why != "" {
			violations = append(violations, name+" must not import "+imported+": "+why)
		}
	}
	return violations
}

// layerOf returns the position of a package's top-level folder among the layers, or -1.
func layerOf(name string) int {
	folder, _, _ := strings.Cut(name, "/")
	return slices.Index(layers, folder)
}

// objection returns why a package must not have an import, or "".
func objection(name, imported string) string {
	target, ours := strings.CutPrefix(imported, module)
	host, _, _ := strings.Cut(imported, "/")
	standard := !ours && !strings.Contains(host, ".")
	if !matches(testOnly, name) {
		if matches(testOnly, target) {
			return "it is for tests only"
		}
		if ours && layerOf(target) < layerOf(name) {
			return "it is not in a lower layer"
		}
	}
	for _, r := range rules {
		denied := (matches(r.deny, target) || matches(r.deny, imported)) && !matches(r.except, target)
		if matches(r.packages, name) && (denied || r.only != "" && !standard && !matches(r.only, target)) {
			return r.why
		}
	}
	return ""
}

// matches reports whether name matches one of the space-separated patterns. As for the go command,
// "..." matches any text, and "x/..." also matches x.
func matches(patterns, name string) bool {
	wildcards := strings.NewReplacer(`/\.\.\.$`, `(/.*)?$`, `\.\.\.`, `.*`)
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		return regexp.MustCompile(wildcards.Replace("^" + regexp.QuoteMeta(pattern) + "$")).MatchString(name)
	})
}
