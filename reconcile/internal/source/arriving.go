package source

import (
	"context"
	"time"

	"waybill/carrier/invoice"
	"waybill/internal/loop"
)

// maxArrival is how long [File.Await] waits for a file that keeps changing.
const maxArrival = time.Minute

// Await waits until the file has been unchanged for the quiet time, and updates its version. It returns an [invoice.FileError]
// if the file keeps changing.
func (f *File) Await(ctx context.Context, quiet time.Duration) error {
	if f.stat == nil || quiet == 0 {
		return nil
	}
	for waited := time.Duration(0); ; waited += quiet {
		info, err := f.stat()
		if err != nil {
			return err
		}
		// The server's clock may be ahead, so a version that has lasted for one wait is enough too.
		unchanged := waited > 0 && version(info) == f.Version
		if f.Version = version(info); unchanged || time.Since(info.ModTime()) >= quiet { //nolint:forbidigo // Files have real times.
			return nil
		}
		if waited >= maxArrival {
			return invoice.Unreadable("the file is still arriving, and was not imported: run again when it is complete")
		}
		if err := loop.Sleep(ctx, quiet); err != nil {
			return err
		}
	}
}
