package api

import "fmt"

// operation is one request, written for each interface that offers it. See [site.expand] for the names in angle brackets.
type operation struct {
	name                        string
	command, api, console, grpc string
	// review is a page that the console shows first. The request then confirms its warnings.
	review  string
	refused bool
	// says and never are patterns for what the user is told. stores is a part of the stored state that the request adds.
	says, never, stores string
}

// Two labels cost 6.00 each. I1 overcharges the first by 10.00, and C1 refunds that without naming the label.
const marchInvoices = `invoice_no,account,carrier,invoice_date,currency,line_no,kind,tracking_no,amount,invoice_total
I1,A-1,ground,2015-03-09,USD,1,freight,T1,16.00,23.00
I1,A-1,ground,2015-03-09,USD,2,freight,T2,6.00,23.00
I1,A-1,ground,2015-03-09,USD,3,address_correction,T2,1.00,23.00
C1,A-1,ground,2015-03-16,USD,1,adjustment,,-10.00,-10.00
`

const doubleCharge = `invoice_no,account,carrier,invoice_date,currency,line_no,kind,tracking_no,amount,invoice_total
I2,A-1,ground,2015-03-23,USD,1,freight,T2,6.00,6.00
`

var financeOperations = []operation{
	{
		name: "import invoices", stores: "file march.csv",
		command: `reconcile run --carrier ground --as-of <today> --out <dir>/report <dir>/march.csv`,
		console: `IMPORT /uploads <dir>/march.csv`,
	},
	{
		name: "report on invoices", says: `may be up to 10.00 USD too low`,
		command: `reconcile run --carrier ground --as-of <today> --out <dir>/report --allow-empty`,
	},
	{
		name: "run the night", says: `(?s)needs review.* 3\.00 to pay, 10\.00 withheld.*may be up to 10.00 USD too low, because the account ground has`,
		command: `reconcile nightly --config <dir>/reconcile.yaml --as-of <today>`,
	},
	{
		name: "list invoices", says: `may be up to 10.00 USD too low, because the account ground has`,
		command: `reconcile invoices --carrier ground --open`,
		api:     `GET /invoices?carrier=ground&open=true`,
		console: `GET /invoices?carrier=ground&open=1`,
	},
	{
		name: "read an invoice", says: `may be up to 10.00 USD too low`,
		api:     `GET /invoices/<invoice>`,
		console: `GET /invoices/<invoice>`,
	},
	{
		name: "export invoices", says: `(?s)unallocated.credit.*,I1,.*,3\.00,open`,
		command: `reconcile invoices`,
		api:     `GET /invoices.csv`,
	},
	{
		name: "list findings by name", says: `<overcharge>`,
		command: `reconcile findings list --carrier ground`,
		api:     `GET /findings?carrier=ground`,
		console: `GET /findings?carrier=ground`,
	},
	{
		name: "list credits by name", says: `<credit>`,
		command: `reconcile credits list --carrier ground`,
		api:     `GET /credits?carrier=ground`,
		console: `GET /credits?carrier=ground`,
	},
	{
		name: "allocate too much", refused: true, says: `10.00 USD`,
		command: `reconcile credits allocate <credit> <overcharge> --amount 11 --why w`,
		api:     `PUT /credits/<credit>/allocations {"allocations": [{"finding_id": "<overcharge>", "amount_cents": 1100}], "actor": "ann", "why": "w"}`,
		console: `POST /credits/<credit> amount:<overcharge>=11&why=w`,
	},
	{
		name: "allocate", stores: "credited",
		command: `reconcile credits allocate <credit> <overcharge> --amount 10 --why w`,
		api:     `PUT /credits/<credit>/allocations {"allocations": [{"finding_id": "<overcharge>", "amount_cents": 1000}], "actor": "ann", "why": "w"}`,
		console: `POST /credits/<credit> amount:<overcharge>=10&why=w`,
	},
	{
		name: "export after the allocation", says: `,I1,.*,13\.00,open`,
		never:   `(?i)warning:|Waybill-Warning|unallocated|too low`, // The header always has the column "warnings".
		command: `reconcile invoices`,
		api:     `GET /invoices.csv`,
		console: `GET /exports/invoices.csv`,
	},
	{
		name: "dispute a credited and a reported finding", refused: true, says: `credited in full`,
		command: `reconcile findings dispute <overcharge> <correction> --why w`,
		api:     `PUT /finding-decisions {"action": "dispute", "finding_ids": ["<overcharge>", "<correction>"], "actor": "ann", "why": "w"}`,
		console: `POST /findings action=dispute&why=w&item=<overcharge>:credited&item=<correction>:credited`,
	},
	{
		name: "undo the allocation", stores: "holds 1000",
		command: `reconcile credits undo <credit> --why w`,
		api:     `PUT /credits/<credit>/reversal {"actor": "ann", "why": "w"}`,
		console: `POST /credits/<credit>/undo why=w`,
	},
	{
		name: "dispute a group", stores: "disputed holds 1000",
		command: `reconcile findings decide dispute --carrier ground --group higher_prices --digest <group> --why w`,
		api:     `PUT /finding-groups/decision?carrier=ground&group=higher_prices {"action": "dispute", "digest": "<group>", "actor": "ann", "why": "w"}`,
		console: `POST /findings/groups carrier=ground&group=higher_prices&action=dispute&seen=<group>&why=w`,
	},
	{
		name: "decide from an old state", refused: true, says: `is now disputed`,
		api:     `PUT /finding-decisions {"action": "ack", "finding_ids": ["<overcharge>"], "expected_states": {"<overcharge>": "open"}, "actor": "ann", "why": "w"}`,
		console: `POST /findings action=ack&why=w&item=<overcharge>:open`,
	},
	{
		name: "read a reported finding", refused: true, says: `informational finding is only in the report`,
		command: `reconcile findings show <correction>`,
		api:     `GET /findings/<correction>`,
		console: `GET /findings/<correction>`,
	},
	{
		name: "mark as credited", says: `Allocated 10.00 USD of the credit on invoice C1.*Nothing remains withheld`,
		command: `reconcile findings credit <overcharge> --why w`,
		api:     `PUT /finding-decisions {"action": "credit", "finding_ids": ["<overcharge>"], "actor": "ann", "why": "w"}`,
		console: `POST /findings action=credit&why=w&item=<overcharge>:disputed`,
	},
	{
		name: "repeat the decision", never: `is now`,
		command: `reconcile findings credit <overcharge> --why w`,
		api:     `PUT /finding-decisions {"action": "credit", "finding_ids": ["<overcharge>"], "expected_states": {"<overcharge>": "disputed"}, "actor": "ann", "why": "w"}`,
		console: `POST /findings action=credit&why=w&item=<overcharge>:disputed`,
	},
	{
		name: "dispute a reported finding", stores: "disputed holds 100;",
		command: `reconcile findings dispute <correction> --why w`,
		api:     `PUT /finding-decisions {"action": "dispute", "finding_ids": ["<correction>"], "actor": "ann", "why": "w"}`,
		console: `POST /findings action=dispute&why=w&item=<correction>:`,
	},
	{
		name: "add a long note", stores: "<2000>",
		command: `reconcile findings note <overcharge> --why <2000>`,
		api:     `PUT /finding-decisions {"action": "note", "finding_ids": ["<overcharge>"], "actor": "ann", "why": "<2000>"}`,
		console: `POST /findings action=note&why=<2000>&item=<overcharge>:open`,
	},
	{
		name: "add too long a note", refused: true, says: `2000 characters`,
		command: `reconcile findings note <overcharge> --why <2000>x`,
		api:     `PUT /finding-decisions {"action": "note", "finding_ids": ["<overcharge>"], "actor": "ann", "why": "<2000>x"}`,
		console: `POST /findings action=note&why=<2000>x&item=<overcharge>:open`,
	},
	{
		name: "record a credit", stores: "allocation 40",
		command: `reconcile credits record <correction> --amount 0.40 --date 2015-03-20 --reference R`,
		api:     `PUT /findings/<correction>/credits {"amount_cents": 40, "credited_on": "2015-03-20", "reference": "R", "actor": "ann", "why": "credited by the carrier"}`,
		console: `POST /findings/<correction> amount=0.40&date=2015-03-20&reference=R`,
	},
	{
		name: "dispute a line", stores: "disputed holds 600",
		command: `reconcile disputes add I1 --line 2 --why w`,
		api:     `PUT /invoices/<invoice>/disputes {"line_no": "2", "actor": "ann", "why": "w"}`,
		console: `POST /invoices/<invoice>/dispute line=2&why=w`,
	},
	{
		name: "pay too much", refused: true, says: `6.00 USD`,
		command: `reconcile payments record I1 --carrier ground --amount 70 --reference T1 --date 2015-03-20 --why w`,
		api:     `PUT /invoices/<invoice>/payments {"amount_cents": 7000, "reference": "T1", "paid_on": "2015-03-20", "actor": "ann", "why": "w"}`,
		console: `POST /invoices/<invoice> amount=70&reference=T1&date=2015-03-20&why=w`,
	},
	{
		name: "pay", stores: "payment 600 T1",
		command: `reconcile payments record I1 --carrier ground --amount 6 --reference T1 --date 2015-03-20 --why w`,
		api:     `PUT /invoices/<invoice>/payments {"amount_cents": 600, "reference": "T1", "paid_on": "2015-03-20", "actor": "ann", "why": "w"}`,
		console: `POST /invoices/<invoice> amount=6&reference=T1&date=2015-03-20&why=w`,
	},
	{
		name: "reverse a payment", stores: "payment -600 T1 <2000>",
		command: `reconcile payments reverse 1 --why <2000>`,
		api:     `PUT /payments/1/reversal {"actor": "ann", "why": "<2000>"}`,
		console: `POST /payments/1/reverse why=<2000>`,
	},
	{
		name: "import payments", stores: "payment 500 T2",
		command: `reconcile payments import <dir>/payments.csv`,
		console: `IMPORT /payments/import <dir>/payments.csv`,
	},
	{
		name: "close from an old preview", refused: true, says: `changed after the preview`,
		api:     `PUT /months/2015-03/close {"digest": "0", "actor": "ann", "why": "w"}`,
		console: `POST /months/2015-03 confirm=1&seen=0`,
	},
	{
		name: "close a month", stores: "month.close",
		command: `reconcile close 2015-03 --why w`,
		api:     `PUT /months/2015-03/close {"digest": "<digest>", "actor": "ann", "why": "w"}`,
		console: `POST /months/2015-03 confirm=1&seen=<digest>&why=w`,
	},
	{
		name: "reopen a month", stores: "month.reopen",
		command: `reconcile months reopen 2015-03 --why w`,
		api:     `PUT /months/2015-03/reopening {"revision": 1, "actor": "ann", "why": "w"}`,
		console: `POST /months/2015-03/reopen revision=1&why=w`,
	},
	{
		name: "import a double charge", stores: "billed_twice",
		command: `reconcile run --carrier ground --as-of <today> --out <dir>/report <dir>/twice.csv`,
	},
	{
		name: "create a dispute file", stores: "billed_twice T2 disputed",
		command: `reconcile disputes file --carrier ground`,
		console: `POST /disputes carrier=sim&account=A-1&seen=<claims>`,
	},
	{
		name: "withdraw a file", stores: "invoice.withdraw",
		command: `reconcile files withdraw march.csv --why <2000>`,
		console: `POST /files/march.csv action=withdraw&why=<2000>`,
	},
}

const oddPrice = "The cost is 600.00 USD, but similar labels of this account cost 6.00 USD"

// settleBought settles order 3 as bought for 600.00.
func settleBought(o operation, account, label string) operation {
	o.command = fmt.Sprintf("settle <order3> --verdict bought --account %s --carrier-label-id %s --tracking-no %[2]s "+
		"--service ground --cost-cents 60000 --currency USD --actor ann --why w", account, label)
	o.api = fmt.Sprintf(`POST /intents/<order3>/settle {"verdict": "bought", "account": %q, "carrier_label_id": %q, "tracking_no": %[2]q,
		"service": "ground", "cost_cents": 60000, "currency": "USD", "actor": "ann", "why": "w"}`, account, label)
	form := fmt.Sprintf("item=<order3>:1&verdict=bought&why=w&account.<order3>=%s&label.<order3>=%s&tracking.<order3>=%[2]s&cost.<order3>=600", account, label)
	o.review, o.console = "POST /doubt/review "+form, "POST /doubt/settle "+form
	return o
}

var orderOperations = []operation{
	settleBought(operation{name: "settle with another order's label", refused: true, says: "belongs to another parcel"}, "A-1", "T1"),
	settleBought(operation{name: "settle at another account", refused: true, says: "different account: A-1"}, "B-2", "T3"),
	settleBought(operation{name: "settle at an odd price", says: oddPrice, stores: "label T3 60000"}, "A-1", "T3"),
	{
		name: "settle as not bought", stores: "order 4 failed",
		command: `settle <order4> --verdict not_bought_give_up --attempts 1 --actor ann --why <300>`,
		api:     `POST /intents/<order4>/settle {"verdict": "not_bought_give_up", "attempts": 1, "actor": "ann", "why": "<300>"}`,
		console: `POST /doubt/settle item=<order4>:1&verdict=not_bought_give_up&why=<300>`,
	},
	{
		name: "settle a finished order", refused: true, says: `This intent is failed|changed after you loaded`,
		command: `settle <order4> --verdict not_bought_try_again --attempts 1 --actor ann --why w`,
		api:     `POST /intents/<order4>/settle {"verdict": "not_bought_try_again", "attempts": 1, "actor": "ann", "why": "w"}`,
		console: `POST /doubt/settle item=<order4>:1&verdict=not_bought_try_again&why=w`,
	},
	{
		name: "erase an order", stores: "order.erase",
		command: `erase 4 --actor ann --why <300>`,
		api:     `PUT /erasures {"order_id": 4, "actor": "ann", "why": "<300>"}`,
	},
	{
		name: "cancel an order", stores: "order 5 rejected",
		api:     `DELETE /intents/<order5>`,
		console: `POST /orders/<order5>/cancel why=w`,
		grpc:    `CancelIntent <order5>`,
	},
	{
		name: "print a label without a document", refused: true, says: `Nothing was printed`,
		api:     `POST /prints {"ids": ["<order1>"]}`,
		console: `POST /orders/print item=<order1>&format=pdf`,
	},
	{
		name: "create a manifest", stores: "manifest.create",
		api:     `POST /manifests {"carrier": "ground", "ship_date": "<shipped>"}`,
		console: `POST /manifests carrier=sim&date=<shipped>`,
	},
	{
		name: "cancel a manifest", stores: "manifest.cancel",
		api:     `DELETE /manifests/<manifest>`,
		console: `POST /manifests/<manifest>/cancel seen=pending&why=w`,
	},
	{
		name: "void a label", stores: "label T1 600 requested",
		api:     `DELETE /labels/<label1>`,
		console: `POST /labels/<label1>/void seen=<revision>&why=w`,
		grpc:    `VoidLabel <label1>`,
	},
	{
		name: "void an unknown label", refused: true, says: `(?i)not found`,
		api:     `DELETE /labels/<order5>`,
		console: `POST /labels/<order5>/void seen=1&why=w`,
		grpc:    `VoidLabel <order5>`,
	},
	{
		name: "void unused labels", stores: "label T2 600 requested",
		api:     `POST /voids {"label_ids": ["<label2>"]}`,
		console: `POST /unused item=<label2>&why=w`,
	},
	{
		name: "pause an unknown account", refused: true, says: `not found|no worker has started`,
		command: `accounts pause grund --actor ann --why <300>`,
		api:     `PUT /accounts/grund/pause {"on": true, "actor": "ann", "why": "<300>"}`,
		console: `POST /accounts/grund action=pause&why=<300>`,
	},
	{
		name: "pause", stores: "paused sim <300>",
		command: `accounts pause ground --actor ann --why <300>`,
		api:     `PUT /accounts/ground/pause {"on": true, "actor": "ann", "why": "<300>"}`,
		console: `POST /accounts/sim action=pause&why=<300>`,
	},
	{
		name: "list accounts", says: `(?s)ground.*<300>`,
		command: `accounts list`,
		api:     `GET /accounts`,
		console: `GET /`,
	},
	{
		name: "resume", stores: "account.resume",
		command: `accounts resume ground --actor ann --why <300>`,
		api:     `PUT /accounts/ground/pause {"on": false, "actor": "ann", "why": "<300>"}`,
		console: `POST /accounts/sim action=resume&why=<300>&seen=<pause>`,
	},
	{
		name: "create a key", stores: "key desk {labels:read}",
		command: `keys create --caller desk --scopes labels:read`,
		console: `POST /keys/new caller=desk&scope=labels:read`,
	},
	{
		name: "revoke a key", stores: "key.revoke lost",
		command: `keys revoke <key> --why lost`,
		console: `POST /keys/<key>/revoke why=lost`,
	},
	{
		name: "create an endpoint", says: `127.0.0.1 is not public`, stores: "webhook.create",
		command: `webhooks create --caller shop --url http://127.0.0.1:1/`,
		console: `POST /webhooks/new caller=shop&url=http://127.0.0.1:1/`,
	},
	{
		name: "disable an endpoint", stores: "webhook.disable moved",
		command: `webhooks disable <endpoint> --why moved`,
		console: `POST /webhooks/<endpoint>/disable why=moved`,
	},
	{
		name: "redeliver to a disabled endpoint", refused: true, says: `disabled`,
		command: `webhooks redeliver <endpoint> --since 2015-01-01T00:00:00Z`,
		console: `POST /webhooks/<endpoint>/undelivered`,
	},
	{
		name: "enable an endpoint", stores: "webhook.enable",
		command: `webhooks enable <endpoint>`,
		console: `POST /webhooks/<endpoint>/enable`,
	},
	{
		name: "begin a recovery", says: `the rest of --why is not stored`,
		command: `recovery begin --lost-since 2015-01-01T00:00:00Z --actor ann --why <2000>`,
	},
	{
		name: "declare orders repeated", says: `New orders of shop now ask the carriers only once`, stores: "recovery.repeated",
		command: `recovery repeated --caller shop --actor ann --why w`,
		console: `POST /recovery/repeated caller=shop&seen=<recovery>&why=w`,
	},
}
