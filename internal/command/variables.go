package command

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"waybill/internal/suggest"
)

const variablePrefix = "WAYBILL_"

// knownVariables lists the variables of all programs without their prefix, because the programs usually share one
// environment. A test in docs compares it with the source.
var knownVariables = strings.Fields(`
	ACCEPT_WAIT ADMIN_ADDR API_ADDR API_ADMIN_ADDR API_ROLE ARCHIVE ARCHIVE_AFTER_DAYS ARCHIVE_ROLE CALLER_RATE CARRIERS
	CARRIER_TIMEOUT CONSOLE CONSOLE_ADMIN_ROLE CONSOLE_KEY_SIGN_IN CONSOLE_ROLE CONSOLE_URL DB_POOLER DB_SYNCHRONOUS_STORAGE
	DB_WAIT DOCUMENT_STORE FLUSHERS GRPC_ADDR
	KAFKA_BROKERS KAFKA_CA_FILE KAFKA_CERT_FILE KAFKA_KEY_FILE KAFKA_PASSWORD KAFKA_SASL KAFKA_TLS KAFKA_USERNAME
	KEEP_DOCUMENTS_DAYS KEEP_PERSONAL_DATA_DAYS KEY_TTL LEASE LOG_LEVEL MAX_BATCH MAX_CHARGEABLE_CALLS MAX_UNREADABLE_CALLS
	MAX_WAITING MAX_WORKERS MIN_BULK_RATE OIDC_ADMIN_GROUPS OIDC_CLIENT_ID OIDC_CLIENT_SECRET OIDC_FINANCE_GROUPS
	OIDC_GROUPS_CLAIM OIDC_ISSUER OIDC_OPERATOR_GROUPS OIDC_SCOPES OIDC_SUPPORT_GROUPS OIDC_VIEWER_GROUPS PAUSE_AFTER_UNREADABLE RECONCILE_ROLE
	REVIEW_AFTER TLS_CERT_FILE TLS_KEY_FILE WEBHOOK_ENCRYPTION_KEYS WEBHOOK_NETWORKS WORKER_ADMIN_ADDR WORKER_ROLE

	API_KEY GRPC_TARGET URL FAULT IMAGE POSTGRES_BIN`)

var (
	// userNamed matches the variables that a settings file may name for a secret or a proxy.
	userNamed = regexp.MustCompile(`(SECRET|KEY|KEY_ID|TOKEN|PASSWORD|PROXY)$`)

	// serviceLink matches the variables that Kubernetes sets for a service whose name begins with "waybill".
	serviceLink = regexp.MustCompile(`(^|_)(SERVICE_HOST|SERVICE_PORT(_\w+)?|PORT|PORT_\d+_\w+)$`)
)

// WarnOfUnknownVariables prints a warning for each WAYBILL_ variable that no program reads. environ has the
// format of [os.Environ].
func WarnOfUnknownVariables(w io.Writer, environ []string) {
	inKubernetes := slices.ContainsFunc(environ, func(entry string) bool { return strings.HasPrefix(entry, "KUBERNETES_SERVICE_HOST=") })
	for _, entry := range environ {
		variable, _, _ := strings.Cut(entry, "=")
		name, ours := strings.CutPrefix(variable, variablePrefix)
		if !ours || slices.Contains(knownVariables, name) || strings.HasPrefix(name, "TEST_") || inKubernetes && serviceLink.MatchString(name) {
			continue
		}
		advice := " docs/reference.md lists the settings."
		switch nearest, found := suggest.Nearest(name, slices.Concat(knownVariables, []string{"DATABASE_URL"})); {
		case nearest == "DATABASE_URL":
			advice = " Did you mean DATABASE_URL?"
		case found:
			advice = " Did you mean " + variablePrefix + nearest + "?"
		case userNamed.MatchString(name):
			continue
		}
		fmt.Fprintf(w, "warning: %s is not a setting, so it has no effect.%s\n", variable, advice)
	}
}
