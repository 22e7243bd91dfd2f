package usps

import (
	"net/http"
	"regexp"
	"time"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/wire"
)

const (
	tokenLifetime = 8*time.Hour - time.Second

	// A payment token is a second token that identifies the payer.
	paymentTokenKind     = "uspspay"
	paymentTokenHeader   = "X-Payment-Authorization-Token"
	paymentTokenLifetime = 8 * time.Hour
)

// oauthError is the error body of RFC 6749.
type oauthError struct {
	Error       string `json:"error"`
	Description string `json:"error_description"`
}

func (s *server) token(w http.ResponseWriter, r *http.Request) {
	g, err := core.ReadGrant(w, r, true)
	code := s.GrantError(g)
	switch {
	case err != nil:
		wire.Reply(w, http.StatusBadRequest, oauthError{"invalid_request", "The body could not be read."})
	case code == "invalid_client":
		wire.Reply(w, http.StatusUnauthorized, oauthError{code, "The client credentials are not valid."})
	case code != "":
		wire.Reply(w, http.StatusBadRequest, oauthError{code, "The request for a token is not complete."})
	default:
		wire.Reply(w, http.StatusOK, struct {
			AccessToken string `json:"access_token"`
			TokenType   string `json:"token_type"`
			IssuedAt    int64  `json:"issued_at"`
			ExpiresIn   int64  `json:"expires_in"`
			Status      string `json:"status"`
			Scope       string `json:"scope"`
		}{s.IssueToken(name, tokenLifetime), "Bearer", s.Now().UnixMilli(), int64(tokenLifetime.Seconds()), "approved", "labels payments"})
	}
}

func noAccessToken(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("WWW-Authenticate", "Bearer")
	refuse(w, http.StatusUnauthorized, "", "Authorization", "The access token is missing or has run out.")
}

func (s *server) hasPaymentToken(r *http.Request) bool {
	return s.ValidToken(paymentTokenKind, r.Header.Get(paymentTokenHeader))
}

var noPaymentToken = refusal(http.StatusUnauthorized, "", paymentTokenHeader, "The payment token is missing or has run out.")

type paymentRole struct {
	RoleName      string `json:"roleName"`
	CRID          string `json:"CRID"`
	MID           string `json:"MID,omitzero"`
	ManifestMID   string `json:"manifestMID,omitzero"`
	AccountType   string `json:"accountType,omitzero"`
	AccountNumber string `json:"accountNumber,omitzero"`
	PermitNumber  string `json:"permitNumber,omitzero"`
	PermitZIP     string `json:"permitZIP,omitzero"`
}

var mailerID = regexp.MustCompile(`^(\d{6}|\d{9})$`)

// invalidField returns the name of the first missing or invalid field, or "".
func (r paymentRole) invalidField() string {
	switch {
	case len(r.CRID) < 2 || len(r.CRID) > 18:
		return "CRID"
	case r.RoleName == "LABEL_OWNER" && !mailerID.MatchString(r.MID):
		return "MID"
	case r.RoleName == "LABEL_OWNER" && !mailerID.MatchString(r.ManifestMID):
		return "manifestMID"
	case r.RoleName == "PAYER" && r.AccountType == "":
		return "accountType"
	case r.RoleName == "PAYER" && r.AccountType == "EPS" && r.AccountNumber == "":
		return "accountNumber"
	case r.RoleName == "PAYER" && r.AccountType == "PERMIT" && (r.PermitNumber == "" || r.PermitZIP == ""):
		return "permitNumber"
	}
	return ""
}

// authorizePayment issues a payment token. The request must name a payer and a label owner.
func (s *server) authorizePayment(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Token string        `json:"paymentAuthorizationToken,omitzero"`
		Roles []paymentRole `json:"roles"`
	}
	if _, err := wire.ReadJSON(w, r, &body); err != nil {
		refuse(w, http.StatusBadRequest, "", "roles", err.Error())
		return
	}
	named := map[string]bool{}
	for _, role := range body.Roles {
		if field := role.invalidField(); field != "" {
			refuse(w, http.StatusBadRequest, "", "roles."+role.RoleName+"."+field, "The role is not complete.")
			return
		}
		named[role.RoleName] = true
	}
	if !named["PAYER"] || !named["LABEL_OWNER"] {
		refuse(w, http.StatusBadRequest, "", "roles", "PAYER and LABEL_OWNER are required.")
		return
	}
	body.Token = s.IssueToken(paymentTokenKind, paymentTokenLifetime)
	s.mu.Lock()
	for _, role := range body.Roles {
		if role.RoleName == "PAYER" {
			s.payers[body.Token] = role
		}
	}
	s.mu.Unlock()
	wire.Reply(w, http.StatusOK, body)
}

// payer returns the role that the request's payment token names as its payer.
func (s *server) payer(r *http.Request) paymentRole {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.payers[r.Header.Get(paymentTokenHeader)]
}

// discount applies the payer's contract, which for returns belongs to the mailer id.
func (r paymentRole) discount(route string) int64 {
	if route == returnRoute {
		return discount(r.MID)
	}
	return discount(r.AccountNumber)
}
