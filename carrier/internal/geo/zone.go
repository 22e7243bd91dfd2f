package geo

import "waybill/carrier"

// zones lists each state under the time zone in which most of its people live.
var zones = map[string]map[string]map[string]bool{
	"US": {
		"America/New_York":    set("CT DE DC FL GA IN KY ME MD MA MI NH NJ NY NC OH PA RI SC VT VA WV"),
		"America/Chicago":     set("AL AR IL IA KS LA MN MS MO NE ND OK SD TN TX WI"),
		"America/Denver":      set("CO ID MT NM UT WY"),
		"America/Phoenix":     set("AZ"),
		"America/Los_Angeles": set("CA NV OR WA"),
		"America/Anchorage":   set("AK"),
		"America/Puerto_Rico": set("PR VI"),
		"Pacific/Honolulu":    set("HI"),
		"Pacific/Pago_Pago":   set("AS"),
		"Pacific/Guam":        set("GU MP FM"),
		"Pacific/Majuro":      set("MH"),
		"Pacific/Palau":       set("PW"),
	},
	"CA": {
		"America/St_Johns":   set("NL"),
		"America/Halifax":    set("NB NS PE"),
		"America/Toronto":    set("ON QC NU"),
		"America/Winnipeg":   set("MB"),
		"America/Regina":     set("SK"),
		"America/Edmonton":   set("AB NT"),
		"America/Vancouver":  set("BC"),
		"America/Whitehorse": set("YT"),
	},
	"AU": {
		"Australia/Sydney":   set("NSW ACT VIC TAS"),
		"Australia/Brisbane": set("QLD"),
		"Australia/Adelaide": set("SA"),
		"Australia/Darwin":   set("NT"),
		"Australia/Perth":    set("WA"),
	},
}

// TimeZone returns the main time zone of the address's state, or "" if it is not known.
func TimeZone(a carrier.Address) string {
	for zone, states := range zones[a.Country] {
		if states[a.State] {
			return zone
		}
	}
	return ""
}
