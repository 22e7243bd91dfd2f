package catalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/internal/servicename"
)

// Orders are fingerprinted with these codes, so a name can never be given another.
func TestServiceNamesKeepTheirCodes(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"next_day_air": "01", "2nd_day_air": "02", "ground": "03", "worldwide_express": "07", "worldwide_expedited": "08",
		"standard": "11", "3_day_select": "12", "next_day_air_saver": "13", "next_day_air_early": "14", "worldwide_express_plus": "54",
		"2nd_day_air_am": "59", "worldwide_saver": "65", "express_1200": "74", "ground_saver": "93",
	} {
		code, _ := NamedServiceCode(name)
		require.Equal(t, want, code, name)
	}
	for want, name := range servicename.UPS {
		code, _ := NamedServiceCode(name)
		require.Equal(t, want, code, "two services are named %s", name)
	}
}

func TestEasyPostsCommonServicesIgnoreCase(t *testing.T) {
	t.Parallel()
	carriers, err := Load(write(t, "default_carrier: dap\n"+
		`carriers: [{kind: easypost, secret_env: KEY}, {name: dap, kind: easypost, secret_env: KEY, options: {carrier: UPSDAP}}]`),
		func(string) string { return "EZTKinvented" })
	require.NoError(t, err)
	for _, tt := range [][3]string{
		{"easypost", "groundadvantage", "GroundAdvantage"}, {"dap", "ground", "Ground"}, {"easypost", "MediaMail", "MediaMail"},
	} {
		shipment, _, _ := carriers.Normalize(tt[0], carrier.Shipment{Service: tt[1]}, "1", time.Now())
		require.Equal(t, tt[2], shipment.Service)
	}
}
