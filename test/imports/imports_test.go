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

// TestImports: every package imports only what its rule allows. Test files are free: they may bring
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
		p    goPackage
		want string
	}{
		"ALeafUsesTheStandardLibraryOnly": {goPackage{ImportPath: "waybill/carrier", Imports: []string{"time", "go.uber.org/zap"}}, "go.uber.org/zap"},
		"TheClientBringsItsBackOffOnly":   {goPackage{ImportPath: "waybill/client", Imports: []string{"github.com/cenkalti/backoff/v7", "github.com/google/uuid"}}, "uuid"},
		"TheClientKnowsNoService":         {goPackage{ImportPath: "waybill/client", Imports: []string{"waybill/outbox/problem"}}, "problem"},
		"SiblingsNeverMeet":               {goPackage{ImportPath: "waybill/app/caller", Imports: []string{"waybill/outbox"}}, "waybill/outbox"},
		"AcceptingKnowsNoWorker":          {goPackage{ImportPath: "waybill/outbox/accept", Imports: []string{"waybill/outbox/purchase"}}, "purchase"},
		"ArrowsPointDown":                 {goPackage{ImportPath: "waybill/carrier/sim", Imports: []string{"waybill/outbox"}}, "waybill/outbox"},
		"AdaptersKnowNoDatabase":          {goPackage{ImportPath: "waybill/carrier/sim", Imports: []string{"github.com/jackc/pgx/v5"}}, "pgx"},
		"TestHelpersAreForTests":          {goPackage{ImportPath: "waybill/outbox", Imports: []string{"github.com/stretchr/testify/require"}}, "testify"},
		"OrdersKnowNoTransport":           {goPackage{ImportPath: "waybill/order", Imports: []string{"net/http"}}, "net/http"},
		"ANewPackageNeedsARule":           {goPackage{ImportPath: "waybill/util", Imports: nil}, "no rule"},
		"CarriersAreIndependent":          {goPackage{ImportPath: "waybill/carrier/new", Imports: []string{"waybill/carrier/internal/x", "waybill/carrier/usps"}}, "usps"},
		"WhatIsAllowedPasses":             {goPackage{ImportPath: "waybill/app/httpapi", Imports: []string{"net/http", "waybill/outbox"}}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			complaints := judge(tc.p)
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
	i := slices.IndexFunc(rules, func(r rule) bool { return matches(r.packages, name) })
	if i < 0 {
		return []string{p.ImportPath + " matches no rule in test/imports/rules_test.go"}
	}
	var violations []string
	for _, imported := range p.Imports {
		switch {
		case matches(testOnly, strings.TrimPrefix(imported, module)) && !matches(testOnly, name):
			violations = append(violations, name+" must not import "+imported+": it is for tests only")
		case !rules[i].allows(imported):
			violations = append(violations, name+" must not import "+imported+": "+rules[i].why)
		}
	}
	return violations
}

func (r rule) allows(imported string) bool {
	name, ours := strings.CutPrefix(imported, module)
	host, _, _ := strings.Cut(imported, "/")
	if matches(r.deny, name) {
		return false
	}
	if ours || r.stdlibOnly && strings.Contains(host, ".") {
		return matches(r.allow, name)
	}
	return true
}

// matches reports whether name matches one of the space-separated patterns. As for the go command,
// "..." matches any text, and "x/..." also matches x.
func matches(patterns, name string) bool {
	wildcards := strings.NewReplacer(`/\.\.\.$`, `(/.*)?$`, `\.\.\.`, `.*`)
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		return regexp.MustCompile(wildcards.Replace("^" + regexp.QuoteMeta(pattern) + "$")).MatchString(name)
	})
}
