package source

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"waybill/internal/egress"
	"waybill/internal/settingsfile"
)

// ShipEngine is the adjustment reports of a ShipEngine account.
type ShipEngine struct {
	// BaseURL is the API's address, such as https://api.shipengine.com.
	BaseURL   string `yaml:"base_url"`
	APIKeyEnv string `yaml:"api_key_env"`

	Egress egress.Settings `yaml:",inline"`
}

const maxReportPages = 1000

func (s *ShipEngine) String() string { return "shipengine:" + s.APIKeyEnv }

// Validate implements [Source].
func (s *ShipEngine) Validate() error {
	if s.BaseURL == "" || s.APIKeyEnv == "" {
		return errors.New("shipengine needs base_url and api_key_env")
	}
	return nil
}

// Each implements [Source].
func (s *ShipEngine) Each(ctx context.Context, getenv func(string) string, visit func(File) error) error {
	for page := 1; page <= maxReportPages; page++ {
		body, err := s.get(ctx, getenv, "?page_size=100&page="+strconv.Itoa(page))
		if err != nil {
			return err
		}
		var list struct {
			Pages   int `json:"pages"`
			Reports []struct {
				ID string `json:"report_id"`
			} `json:"reports"`
		}
		if err := cmp.Or(json.UnmarshalRead(io.LimitReader(body, 1<<20), &list), body.Close()); err != nil || list.Reports == nil {
			return errors.Join(errors.New("the response is not a list of reports"), err)
		}
		for _, r := range list.Reports {
			open := func() (io.ReadCloser, error) { return s.get(ctx, getenv, url.PathEscape(r.ID)) }
			if err := visit(File{Name: r.ID + ".csv", Version: r.ID, Open: open}); err != nil {
				return err
			}
		}
		if len(list.Reports) == 0 || page == list.Pages {
			return nil
		}
	}
	return fmt.Errorf("the list of reports has more than %d pages", maxReportPages)
}

func (s *ShipEngine) get(ctx context.Context, getenv func(string) string, suffix string) (io.ReadCloser, error) {
	key, keyErr := settingsfile.Variable(getenv, s.APIKeyEnv)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet,
		strings.TrimSuffix(s.BaseURL, "/")+"/v1/incubator/adjustments/reports/"+suffix, http.NoBody)
	transport, transportErr := s.Egress.Transport(getenv)
	if err := cmp.Or(keyErr, transportErr, err); err != nil {
		return nil, err
	}
	request.Header.Set("Api-Key", key)
	transport.DisableKeepAlives = true // It serves one request.
	// A redirect would carry the key to another host.
	client := http.Client{Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		_ = response.Body.Close()
		return nil, fmt.Errorf("ShipEngine responded with status %d", response.StatusCode)
	}
	return response.Body, nil
}
