package api

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"waybill/internal/spreadsheet"
	"waybill/order/settlement"
)

// save writes a line for each settlement. Those with warnings are comments until the operator confirms them. It does
// not overwrite a file, which may hold such confirmations or be the shipping history itself.
func save(path string, plan *settlement.Plan) error {
	var text bytes.Buffer
	fmt.Fprintln(&text, "# Delete a line to leave its order in doubt. To confirm a warning, remove the # before its order.")
	line := func(prefix string, e settlement.Entry) {
		fmt.Fprintln(&text, strings.TrimSpace(fmt.Sprintf("%s%s  %s: %s  %s", prefix, e.Item(), orderName(e), e.Outcome, describeEntry(e))))
	}
	for _, e := range plan.Ready() {
		line("", e)
	}
	for _, e := range plan.Flagged() {
		fmt.Fprintln(&text, "\n# Warning:", spreadsheet.Printable(strings.Join(e.Warnings, " ")))
		line("# ", e)
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) //nolint:gosec // G304: the operator names the file.
	if err != nil {
		return fmt.Errorf("--save: %w", err)
	}
	_, err = text.WriteTo(file)
	return errors.Join(err, file.Close())
}

// readSaved returns the items of a file that save wrote, or nil for an empty path.
func readSaved(path string) ([]settlement.Item, error) {
	content, err := readLimited(path)
	if path == "" || err != nil {
		return nil, err
	}
	text, _, err := transform.String(unicode.BOMOverride(transform.Nop), string(content))
	if err != nil {
		return nil, fmt.Errorf("decoding %s: %w", path, err)
	}
	var texts []string
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 0 && !strings.HasPrefix(words[0], "#") {
			if strings.Count(words[0], ":") != 2 || strings.HasSuffix(words[0], ":") {
				return nil, fmt.Errorf("%s has a line that --save did not write: make the preview again", path)
			}
			texts = append(texts, words[0])
		}
	}
	return settlement.ParseItems(texts)
}
