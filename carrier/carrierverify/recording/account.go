package recording

import (
	"cmp"
	"encoding/json/v2"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"waybill/carrier/carrierkind"
	"waybill/internal/yamlconf"
)

const (
	// AccountName is the name of the account in the file of [File.WriteCarriers].
	AccountName = "recorded"

	// replayURL cannot be resolved. A replay sends nothing.
	replayURL = "https://carrier.invalid"
)

// The settings and options that are saved as they are. Other settings are left out, and the values of
// other options are replaced by pseudonyms.
var (
	plainSettings = strings.Fields("kind sandbox currency class key_window key_margin lookup_lag lookup_processing extra_services")
	plainOptions  = strings.Fields("carrier services honours_key mailing_days pickup_type ground_economy_hub price_type search replace_lost_labels")
)

// versionPath matches the end of a base URL that names the API's version. The rest may be private.
var versionPath = regexp.MustCompile(`/(v\d+|\d{4}-\d\d)$`)

func (f *File) basePath() string { return versionPath.FindString(fmt.Sprint(f.Account["base_path"])) }

func findEntry(carriersFile []byte, name string) (map[string]any, error) {
	var file map[string]any
	if err := yamlconf.Decode(carriersFile, &file); err != nil {
		return nil, err
	}
	entries, _ := file["carriers"].([]any)
	for _, e := range entries {
		entry, _ := e.(map[string]any)
		if fmt.Sprint(cmp.Or(entry["name"], entry["kind"])) != name {
			continue
		}
		// A replay states its own URL and account, so it needs those that the entry leaves to its kind.
		kind, _ := carrierkind.Named(fmt.Sprint(entry["kind"]))
		if entry["sandbox"] == true {
			kind.URL = kind.SandboxURL
		}
		if kind.Sandbox.KeyPrefix != "" { // A replay has no test key, so it would be refused as a sandbox.
			delete(entry, "sandbox")
		}
		entry["base_url"], entry["account"] = cmp.Or[any](entry["base_url"], kind.URL), cmp.Or[any](entry["account"], kind.Account.Default)
		return entry, nil
	}
	return nil, fmt.Errorf("no account is named %q", name)
}

func (red *redactor) account(entry map[string]any) map[string]any {
	out := map[string]any{"account": red.pseudonym(fmt.Sprint(entry["account"]))}
	out["base_path"] = versionPath.FindString(strings.TrimSuffix(fmt.Sprint(entry["base_url"]), "/"))
	for _, name := range plainSettings {
		if value, ok := entry[name]; ok {
			out[name] = value
		}
	}
	given, _ := entry["options"].(map[string]any)
	options := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		switch value := given[name].(type) {
		case map[string]any:
			if name == "services" { // Easyship's courier ids
				options[name] = red.pseudonymsOf(value)
			}
		case string:
			if options[name] = value; !slices.Contains(plainOptions, name) {
				options[name] = red.pseudonym(value)
			}
		default:
			if slices.Contains(plainOptions, name) {
				options[name] = value
			}
		}
	}
	out["options"] = options
	return out
}

func (red *redactor) pseudonymsOf(ids map[string]any) map[string]any {
	out := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(ids)) {
		out[name] = red.pseudonym(fmt.Sprint(ids[name]))
	}
	return out
}

// WriteCarriers writes a carriers file with the recorded account into dir, and returns its path. Load
// it with [Getenv].
func (f *File) WriteCarriers(dir string) (string, error) {
	entry := map[string]any{"name": AccountName, "base_url": replayURL + f.basePath(), "account": f.Account["account"], "secret_env": "SECRET"}
	for _, name := range append([]string{"options"}, plainSettings...) {
		if value, ok := f.Account[name]; ok {
			entry[name] = value
		}
	}
	if options, _ := entry["options"].(map[string]any); options["tracking_client_id"] != nil {
		entry["tracking_secret_env"] = "SECRET"
	}
	content, err := json.Marshal(map[string]any{"carriers": []any{entry}})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "carriers.yaml")
	return path, os.WriteFile(path, content, 0o600)
}

// Getenv supplies the secrets of a recorded account.
func Getenv(string) string { return redacted }
