// Command shopcsv checks, buys and prints the labels for a shop's CSV export, and lists the orders that need a person.
// It is safe to run again, also after a crash. README.md shows how to use it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"waybill/client"
)

// errReview means that the run has finished, and that its list is not empty.
var errReview = errors.New("some orders need a person")

func main() {
	if err := run(context.Background()); err != nil { //nolint:forbidigo // The program starts here.
		fmt.Fprintln(os.Stderr, "shopcsv:", err)
		if errors.Is(err, errReview) {
			os.Exit(1)
		}
		os.Exit(2)
	}
}

// station holds the settings of a run.
type station struct {
	waybill   *client.Client
	defaults  client.LabelRequest
	dir       string
	printer   []string
	accepted  []string
	again     []string
	checkOnly bool
	wait      time.Duration
}

func run(ctx context.Context) error {
	s, err := configure()
	if err != nil {
		return err
	}
	// An earlier run's list must not pass for this one's.
	list := filepath.Join(s.dir, "review.csv")
	if err := errors.Join(os.MkdirAll(s.dir, 0o700), os.RemoveAll(list)); err != nil {
		return err
	}
	orders, err := readExport(flag.Arg(0), s.defaults)
	if err != nil {
		return fmt.Errorf("%s: %w", flag.Arg(0), err)
	}
	err = s.ship(ctx, orders)
	for _, o := range orders {
		if o.result == "" {
			o.review("unfinished", "The run stopped early. Run the program again.")
		}
		fmt.Fprintf(os.Stdout, "%s %s: %s\n", o.name, o.result, o.detail)
	}
	orders = slices.DeleteFunc(orders, func(o *order) bool { return !o.needsPerson })
	if err = errors.Join(err, writeList(list, orders)); err == nil && len(orders) > 0 {
		return fmt.Errorf("%w: see %s", errReview, list)
	}
	return err
}

func configure() (s station, err error) {
	d := &s.defaults
	flag.StringVar(&d.Shop, "shop", "", "your shop's `name`, which must never change (required)")
	flag.StringVar(&d.Method, "method", "", "the `name` of a method in carriers.yaml")
	flag.StringVar(&d.Service, "service", "", "the `name` of a service of the default account, instead of -method")
	flag.IntVar(&d.WeightG, "weight-g", 0, "the weight in `grams` of the parcels that have none in the column "+weightColumn)
	flag.Func("box-mm", "the `size` of the box, such as 300x200x100", func(size string) error {
		_, err := fmt.Sscanf(size, "%dx%dx%d\n", &d.DimensionsMM.Length, &d.DimensionsMM.Width, &d.DimensionsMM.Height)
		return err
	})
	format := flag.String("format", "pdf", "pdf, png or zpl")
	printer := flag.String("print", "lp", "the `command` that prints a file, with arguments separated by spaces")
	accepted := flag.String("accept", "", "the `orders` to buy despite a warning, separated by commas")
	again := flag.String("again", "", "the changed, cancelled or voided `orders` that get a new label, separated by commas")
	flag.StringVar(&s.dir, "dir", "labels", "the `folder` that records what was ordered and printed")
	flag.BoolVar(&s.checkOnly, "check", false, "only check: buy, stop and print nothing")
	wait := flag.Int("wait", 120, "how many `seconds` to wait for the carriers")
	flag.Parse()
	s.wait = time.Duration(*wait) * time.Second
	d.LabelFormat, s.printer = client.Format(*format), strings.Fields(*printer)
	s.accepted, s.again = strings.Split(*accepted, ","), strings.Split(*again, ",")
	if flag.NArg() != 1 || d.Shop == "" || len(s.printer) == 0 {
		return s, errors.New("usage: shopcsv -shop NAME [FLAGS] FILE, where -help lists the flags")
	}
	if _, err := exec.LookPath(s.printer[0]); err != nil && !s.checkOnly {
		return s, fmt.Errorf("-print: %w", err)
	}
	s.waybill, err = client.New(client.Config{URL: os.Getenv("WAYBILL_URL"), APIKey: os.Getenv("WAYBILL_API_KEY")})
	return s, err
}
