//go:build install

package install

import (
	"cmp"
	"encoding/json/v2"
	"regexp"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// composeService is a service of docker-compose.yml. A key that is not listed here fails the test.
type composeService struct {
	Image      string `json:"image"`
	PullPolicy string `json:"pull_policy"`
	Build      *struct {
		Context string            `json:"context"`
		Args    map[string]string `json:"args"`
	} `json:"build"`
	Entrypoint  []string          `json:"entrypoint"`
	Command     []string          `json:"command"`
	Environment map[string]string `json:"environment"`
	EnvFile     []struct {
		Path     string `json:"path"`
		Required *bool  `json:"required"`
	} `json:"env_file"`
	Volumes   []string `json:"volumes"`
	Tmpfs     []string `json:"tmpfs"`
	Ports     []string `json:"ports"`
	Profiles  []string `json:"profiles"`
	DependsOn map[string]struct {
		Condition string `json:"condition"`
	} `json:"depends_on"`
	Healthcheck *struct {
		Test     []string `json:"test"`
		Interval string   `json:"interval"`
		Timeout  string   `json:"timeout"`
		Retries  int      `json:"retries"`
	} `json:"healthcheck"`
	Deploy struct {
		Replicas int `json:"replicas"`
	} `json:"deploy"`
	Restart         string `json:"restart"`
	StopGracePeriod string `json:"stop_grace_period"`

	// Only a container engine can apply these.
	ReadOnly    bool     `json:"read_only"`
	CapDrop     []string `json:"cap_drop"`
	SecurityOpt []string `json:"security_opt"`
	ShmSize     string   `json:"shm_size"`
	CPUShares   int      `json:"cpu_shares"`
}

// readCompose returns the services of docker-compose.yml, as Compose would see them with the given variables.
func readCompose(t *testing.T, variables map[string]string) (services map[string]composeService) {
	t.Helper()
	var file struct{ Services any }
	require.NoError(t, yaml.UnmarshalWithOptions([]byte(readFile(t, "../../docker-compose.yml")), &file, yaml.AllowDuplicateMapKey()))
	encoded, err := json.Marshal(interpolate(t, file.Services, variables))
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(encoded, &services, json.RejectUnknownMembers(true)), "teach composeService the new key")
	return services
}

var variableWithDefault = regexp.MustCompile(`\$\{(\w+):-([^${}]*)\}`)

// interpolate replaces ${NAME:-default} in every string of a decoded YAML value.
func interpolate(t *testing.T, value any, variables map[string]string) any {
	t.Helper()
	switch v := value.(type) {
	case map[string]any:
		replaced := make(map[string]any, len(v)) // Services share the values of an anchor.
		for key, item := range v {
			replaced[key] = interpolate(t, item, variables)
		}
		return replaced
	case []any:
		replaced := make([]any, len(v))
		for i, item := range v {
			replaced[i] = interpolate(t, item, variables)
		}
		return replaced
	case string:
		require.NotContains(t, variableWithDefault.ReplaceAllString(v, ""), "$", "every variable needs a default")
		return variableWithDefault.ReplaceAllStringFunc(v, func(reference string) string {
			parts := variableWithDefault.FindStringSubmatch(reference)
			return cmp.Or(variables[parts[1]], parts[2])
		})
	default:
		return value
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	return testfile.Read(t, path)
}
