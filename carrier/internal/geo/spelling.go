package geo

import (
	"regexp"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// aliases are the abbreviations, former names and carrier codes that the generated data lacks.
var aliases = map[string]string{
	"US-AA": "Armed Forces Americas", "US-AE": "Armed Forces Europe", "US-AP": "Armed Forces Pacific",
	"US-FM": "Federated States of Micronesia", "US-VI": "US Virgin Islands",

	"CA-AB": "Alta", "CA-BC": "C-B", "CA-MB": "Man", "CA-NL": "Newfoundland/Labrador/Terre-Neuve/Nfld/NF",
	"CA-NT": "NWT", "CA-ON": "Ont", "CA-PE": "PEI/IPE", "CA-QC": "PQ/Que", "CA-SK": "Sask",

	"MX-AGU": "AG/Ags", "MX-BCN": "BC/Baja California Norte", "MX-BCS": "BS", "MX-CAM": "CM/Camp", "MX-CHH": "CH/Chih",
	"MX-CHP": "CS/Chis", "MX-CMX": "DF/DIF/CDMX/Mexico City/Distrito Federal", "MX-COA": "CO/Coah", "MX-COL": "CL",
	"MX-DUR": "DG/Dgo", "MX-GRO": "GR", "MX-GUA": "GT/Gto", "MX-HID": "HG/Hgo", "MX-JAL": "JA",
	"MX-MEX": "EM/Edomex/Edo de Mex/State of Mexico/Edo de Mexico", "MX-MIC": "MI/Mich", "MX-MOR": "MO", "MX-NAY": "NA", "MX-NLE": "NL",
	"MX-OAX": "OA", "MX-PUE": "PU", "MX-QUE": "QE/Qro", "MX-ROO": "QR/Q Roo", "MX-SIN": "SI", "MX-SLP": "SL",
	"MX-SON": "SO", "MX-TAB": "TB", "MX-TAM": "TM/Tamps", "MX-TLA": "TL/Tlax", "MX-VER": "VE", "MX-YUC": "YU", "MX-ZAC": "ZA",

	"IN-CG": "Chattisgarh", "IN-DH": "Daman and Diu/Dadra and Nagar Haveli", "IN-DL": "New Delhi/NCT of Delhi",
	"IN-OD": "Orissa", "IN-PY": "Pondicherry", "IN-UK": "UA/Uttaranchal",

	"AE-AZ": "AB/Al Ain", "AE-RK": "RA/RAK", "AE-UQ": "UM/UAQ",

	"IE-CO": "CK/Corcaigh", "IE-D": "DN/Baile Atha Cliath/Fingal/South Dublin/Dun Laoghaire-Rathdown", "IE-G": "GY/Gaillimh", "IE-TA": "TY",

	"CN-NM": "Inner Mongolia", "VN-26": "Hue", "VN-SG": "HCM/HCMC/TPHCM/Saigon",
}

var (
	// kindWords name a kind of subdivision, or connect that word with the name.
	kindWords = set(`CO COUNTY CONTAE PROVINCE PROVINCIA PROV PREFECTURE STATE ESTADO EDO TERRITORY REGION EMIRATE
		GOVERNORATE OBLAST CANTON KANTON CITY OF DE DI DO DU TINH TP KEN FU TO SHI SHENG`)

	// kindSuffix matches a Chinese, Japanese or Korean kind of subdivision, or a postal district as in Dublin 6W.
	kindSuffix = regexp.MustCompile(`(..)([都府県省市]|특별시|광역시| [0-9]{1,2}[Ww]?)$`)

	thanhPho = regexp.MustCompile(`(?i)^th\pL\pM*nh ph\pL\pM* `)
)

// bareKey is the [nameKey] of a subdivision's name without the words that state its kind, so that
// "Co. Galway", "County Galway" and "Galway" have the same key.
func bareKey(name string) string {
	name = kindSuffix.ReplaceAllString(thanhPho.ReplaceAllString(norm.NFC.String(name), ""), "$1")
	var key strings.Builder
	for word := range strings.FieldsFuncSeq(name, func(r rune) bool { return strings.ContainsRune(" .,-", r) }) {
		if word = nameKey(word); !kindWords[word] {
			key.WriteString(word)
		}
	}
	return key.String()
}
