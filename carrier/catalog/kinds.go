package catalog

import (
	"fmt"
	"reflect"
	"time"

	"github.com/goccy/go-yaml"

	"waybill/carrier"
	"waybill/carrier/easypost"
	"waybill/carrier/easyship"
	"waybill/carrier/fedex"
	"waybill/carrier/internal/protocol"
	"waybill/carrier/shipengine"
	"waybill/carrier/sim"
	"waybill/carrier/ups"
	"waybill/carrier/usps"
	"waybill/internal/yamlconf"
)

// adapters registers the kinds of carriers.
var adapters = map[string]func(e entry, secret string) (adapter, error){
	"easypost":   kind(easypost.New),
	"easyship":   kind(easyship.New),
	"fedex":      kind(fedex.New),
	"http":       kind(protocol.NewConnector),
	"shipengine": kind(shipengine.New),
	"sim":        kind(sim.New),
	"ups":        kind(ups.New),
	"usps":       kind(usps.New),
}

// adapter is what every kind implements.
type adapter interface {
	carrier.Rater
	carrier.Describer
	carrier.Prober
}

// kind adapts a constructor to the file. The Config fields with a YAML name are read from the
// entry's options. The fields that all accounts have are set by their Go names.
func kind[Config any, A adapter](build func(Config) (A, error)) func(entry, string) (adapter, error) {
	return func(e entry, secret string) (adapter, error) {
		var cfg Config
		options, err := yaml.MarshalWithOptions(e.Options, yaml.JSON())
		if err == nil {
			err = yamlconf.Decode(options, &cfg)
		}
		if err != nil {
			return nil, err
		}
		fields := reflect.ValueOf(&cfg).Elem()
		if e.trackingSecret != "" && !fields.FieldByName("TrackingSecret").IsValid() {
			return nil, fmt.Errorf("tracking_secret_file, tracking_secret_env: %s has no separate tracking credentials", e.Kind)
		}
		for name, value := range map[string]any{
			"Name": e.Name, "BaseURL": e.BaseURL, "Account": e.Account, "Currency": e.Currency, "Network": e.network,
			"Capabilities": e.capabilities(), "Secret": secret, "ClientSecret": secret, "SecretFile": e.SecretFile, "Sandbox": e.Sandbox,
			"TrackingSecret": e.trackingSecret, "TrackingSecretFile": e.TrackingSecretFile, "TestLabels": e.testLabels,
			"ExtraServices": carrier.NewServiceList(e.ExtraServices...),
			"Now":           time.Now, //nolint:forbidigo // Carriers use the real calendar; tests build the adapter themselves.
		} {
			if field := fields.FieldByName(name); field.IsValid() {
				field.Set(reflect.ValueOf(value))
			}
		}
		return build(cfg)
	}
}
