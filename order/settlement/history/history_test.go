package history

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

const (
	reference = "WB00000000031M2000000G000004"
	postal    = "9400100208303109500713"
)

func parse(text string) (*File, error) {
	return Read([]byte(strings.NewReplacer("REF", reference, "PIC", postal).Replace(text)), "USD")
}

func TestRead(t *testing.T) {
	t.Parallel()
	cost := carrier.Money{Cents: 1240, Currency: "USD"}
	plain := Row{No: 2, TrackingNo: postal, Cost: cost}
	for name, tt := range map[string]struct {
		text string
		want Row
	}{
		"Plain":       {"reference,tracking_no,cost\nREF,PIC,12.40\n", plain},
		"Spreadsheet": {"\ufeffReference;Tracking #;Cost\r\nREF;=\"PIC\";12,40\r\n;;\r\n", plain},
		"Title":       {"Shipping history\n\nReference,Tracking,Cost\nREF,PIC,$12.40\n", Row{No: 4, TrackingNo: postal, Cost: cost}},
		"JoinedCell":  {"Tracking Number,Reference Number(s),Cost\nPIC,SO-1|" + strings.ToLower(reference) + ",12.40\n", plain},
		"NoCost":      {"Reference,Tracking,Cost\nREF,PIC,N/A\n", Row{No: 2, TrackingNo: postal}},
		"Currency": {
			"Reference,Tracking,Cost,Currency\nREF,PIC,1240,jpy\n", Row{No: 2, TrackingNo: postal, Cost: carrier.Money{Cents: 1240, Currency: "JPY"}},
		},
		"WorldShip": {
			"PackageReference1,PackageTrackingNumber,ShipmentInformationVoidIndicator,PackagePackagePublishedCharge\nREF,1z 5R8 939 03 5756 7127,N,19.10\n",
			Row{No: 2, TrackingNo: "1Z5R89390357567127"},
		},
		"WorldShipVoid": {"Package Ref No.1,Tracking No.,Void Indicator\nREF,PIC,Y\n", Row{No: 2, TrackingNo: postal, Voided: true}},
		"ShipManager": {
			"masterTrackingNumber,pieceTrackingNumber,reference,serviceType,status,estimatedShippingCosts\n794953535000,,REF,FEDEX_GROUND,Printed,12.40\n",
			Row{No: 2, TrackingNo: "794953535000", MainNo: "794953535000", Service: "FEDEX_GROUND", Cost: cost},
		},
		"EnterprisePayment": {
			"Transaction Amount,Transaction Type,Package Identification Code (pic),Postage,Cust Ref Num1\n$12.40,Label Purchase,42089501PIC,$11.00,REF\n", plain,
		},
		"Refund": {"Transaction Type,Label Number,Amount,Ref\nLabel Refund,PIC,-12.40,REF\n", Row{No: 2, TrackingNo: postal, Voided: true}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, err := parse(tt.text)
			require.NoError(t, err)
			tt.want.References = []string{reference}
			require.Equal(t, []Row{tt.want}, f.Rows)
			require.Empty(t, f.Unreferenced)
		})
	}
}

func TestRowsOfOtherSendersAreNotRead(t *testing.T) {
	t.Parallel()
	f, err := parse("Reference,Tracking,Cost\nBob,9.4E+21,about 6\nREF,PIC,6.00\n")
	require.NoError(t, err)
	require.Equal(t, []int{2}, f.Unreferenced)
	require.Len(t, f.Rows, 1)
}

func TestUnreadableFiles(t *testing.T) {
	t.Parallel()
	const header = "Reference,Tracking,Cost\n"
	for says, text := range map[string]string{
		`row 2: Tracking "9.4E+21" was turned into a number`: header + "REF,9.4E+21,6.00\n",
		"row 2: the tracking number was rounded":             header + "REF,9400100208303100000000,6.00\n",
		"row 3: the row has 2 fields":                        header + "REF,PIC,6.00\nREF,9400",
		"row 2: the row has a stray or unclosed":             header + "REF,\"PIC,6.00\n",
		"write the amount with two decimals":                 header + "REF,PIC,1.234\n",
		"no other sign than that of the row's currency":      header + "REF,PIC,€6.00\n",
		"row 2: Cost":                         header + "REF,PIC,６.００\n",
		"no column of tracking numbers":       "REF,PIC,6.00\n" + header,
		`two columns have the heading "Cost"`: "Reference,Tracking,Cost,cost\n",
		"empty":                               "",
		"download the history as CSV":         "PK\x03\x04",
		"more than 50000 rows":                header + strings.Repeat("a,b,\n", MaxRows+1),
		"larger than 16 MiB":                  strings.Repeat("x", MaxBytes+1),
	} {
		_, err := parse(text)
		require.ErrorContains(t, err, says)
	}
}
