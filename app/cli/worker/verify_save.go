package worker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"waybill/carrier/carrierverify"
	"waybill/carrier/carrierverify/recording"
	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/internal/settingsfile"
)

// startRecording creates the file before anything is bought. It never replaces an existing one.
func (c verifyCarrier) startRecording(p *command.Process) (*recording.Recorder, *os.File, error) {
	carriersFile, err := settingsfile.Read(c.Carriers, settingsfile.YAML)
	if err != nil {
		return nil, nil, err
	}
	recorder, err := recording.NewRecorder(carriersFile, c.Name, p.Now)
	if err != nil {
		return nil, nil, err
	}
	path := c.Save
	if !strings.EqualFold(filepath.Ext(path), ".json") {
		path = filepath.Join(path, c.Name+p.Now().UTC().Format("-20060102-150405.000")+".json")
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return nil, nil, err
	}
	out, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) //nolint:gosec // G304: the operator names the file.
	return recorder, out, err
}

// saveRecording writes the file, and reports whether redaction has removed something that a replay needs.
func saveRecording(p *command.Process, f *recording.File, out *os.File) error {
	content, err := f.Encode()
	if err == nil {
		_, err = out.Write(content)
	}
	if err = errors.Join(err, out.Close()); err != nil {
		return fmt.Errorf("--save: %w", err)
	}
	check := carrierverify.Check{Name: "save", Status: carrierverify.Held, Detail: fmt.Sprintf("%d calls in %s", len(f.Steps), out.Name())}
	if err := replay(context.WithoutCancel(p.Ctx), content); err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		check.Status, check.Detail = carrierverify.Note, check.Detail+", but a replay differs: "+first
	}
	printCheck(p, check)
	return nil
}

func replay(ctx context.Context, content []byte) error {
	f, err := recording.Decode(content)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "waybill-replay")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // It holds only pseudonyms.
	path, err := f.WriteCarriers(dir)
	if err != nil {
		return err
	}
	carriers, err := catalog.Load(path, recording.Getenv)
	if err != nil {
		return err
	}
	account, _ := carriers.Carrier(recording.AccountName)
	return f.Replay(ctx, account, func(time.Time) {}) // The run has only just ended.
}
