package worker

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/schollz/progressbar/v3"

	"waybill/app/cli/oneshot"
	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/migrations"
	"waybill/storage/archive"
	"waybill/storage/archive/archiver"
	"waybill/storage/audit"
)

// ArchiveCommands are the subcommands of "waybill archive".
type ArchiveCommands struct {
	Run      runArchive      `cmd:"" help:"Archive everything that is due now. Safe to interrupt and repeat."`
	Status   archiveStatus   `cmd:"" help:"Show where the archive is and what it holds."`
	Verify   verifyArchive   `cmd:"" help:"Check every file against its checksum. Exits with status 1 if one is missing or damaged."`
	TakeOver takeOverArchive `cmd:"" help:"Continue the archive after a restore of the database, or at a new location."`

	EraseMessages eraseMessages `cmd:"" help:"Replace the files that still have carriers' messages, which may quote an address. Safe to repeat."`
}

func withDatabase(p *command.Process, db service.Database, do func(*pgxpool.Pool) error) error {
	return oneshot.WithPool(p, db, func(pool *pgxpool.Pool) error {
		if err := migrations.Check(p.Ctx, pool); err != nil {
			return err
		}
		return do(pool)
	})
}

func newBar(w io.Writer, description string, total int64) *progressbar.ProgressBar {
	return progressbar.NewOptions64(max(total, 1), progressbar.OptionSetWriter(w), progressbar.OptionShowCount(),
		progressbar.OptionSetDescription(description), progressbar.OptionThrottle(time.Second), progressbar.OptionClearOnFinish())
}

type runArchive struct {
	service.Database `embed:""`

	History              archiver.Settings `embed:""`
	KeepPersonalDataDays int               `name:"keep-personal-data-days" env:"WAYBILL_KEEP_PERSONAL_DATA_DAYS" placeholder:"DAYS" help:"The workers' retention period of personal data."`
}

// Validate is called before anything is opened.
func (c runArchive) Validate() error {
	if c.History.Period() == 0 {
		return errors.New("set WAYBILL_ARCHIVE_AFTER_DAYS and WAYBILL_ARCHIVE")
	}
	return errors.Join(c.Database.Validate(), c.History.Check(c.KeepPersonalDataDays))
}

// Run archives without pauses, and then says why old orders have stayed.
func (c runArchive) Run(p *command.Process) error {
	return withDatabase(p, c.Database, func(pool *pgxpool.Pool) error {
		a, err := archiver.New(pool, c.History, p.Getenv)
		if err != nil {
			return err
		}
		backlog, err := a.Backlog(p.Ctx)
		if err != nil {
			return err
		}
		bar, moved := newBar(p.Stderr, "Archiving", backlog), map[archive.Dataset]int64{}
		err = a.Run(p.Ctx, func(step archiver.Progress) error {
			moved[step.Dataset] += int64(step.Archived)
			_ = bar.Add(step.Examined) // A display error must not stop the run.
			return nil
		})
		_ = bar.Finish()
		fmt.Fprintf(p.Stdout, "Archived %s and %s.\n", audit.Count(moved[archive.Orders], "order"), audit.Count(moved[archive.InvoiceLines], "invoice line"))
		if err != nil {
			return err
		}
		holds, err := a.Holds(p.Ctx)
		for _, h := range holds {
			fmt.Fprintf(p.Stdout, "Kept %s: %s.\n", audit.Count(h.Orders, "order"), h.Reason)
		}
		return err
	})
}

type archiveStatus struct {
	service.Database `embed:""`
}

// Run changes nothing.
func (c archiveStatus) Run(p *command.Process) error {
	return withDatabase(p, c.ForReading(), func(pool *pgxpool.Pool) error {
		s, err := archiver.ReadStatus(p.Ctx, pool)
		if err != nil {
			return err
		}
		if s.Location == "" {
			fmt.Fprintln(p.Stdout, "Nothing has been archived.")
			return nil
		}
		passed := "none"
		if s.PassedAt != nil {
			passed = s.PassedAt.UTC().Format(time.RFC3339)
		}
		fmt.Fprintf(p.Stdout, "Location: %s\nLast complete run: %s\n", s.Location, passed)
		for _, d := range s.Datasets {
			fmt.Fprintf(p.Stdout, "%s: %s from %s to %s, in %s of %d bytes\n", d.Dataset, audit.Count(d.Rows, "row"),
				d.First.Format(time.DateOnly), d.Last.Format(time.DateOnly), audit.Count(d.Files, "file"), d.Bytes)
			if d.Unpublished > 0 {
				fmt.Fprintf(p.Stdout, "  Hidden from query engines until the next run: %s\n", audit.Count(d.Unpublished, "file"))
			}
		}
		return nil
	})
}

type verifyArchive struct {
	service.Database `embed:""`
}

// Run reads the files as the other programs do.
func (c verifyArchive) Run(p *command.Process) error {
	return withDatabase(p, c.ForReading(), func(pool *pgxpool.Pool) error {
		files, err := archive.Files(p.Ctx, pool, `true`)
		if err != nil {
			return err
		}
		if len(files) == 0 {
			fmt.Fprintln(p.Stdout, "Nothing has been archived.")
			return nil
		}
		store, err := archive.Located(p.Ctx, pool)
		if err != nil {
			return err
		}
		bar := newBar(p.Stderr, "Verifying", int64(len(files)))
		var bad int64
		for _, f := range files {
			if _, err := f.Read(p.Ctx, store); p.Ctx.Err() != nil {
				return p.Ctx.Err()
			} else if err != nil {
				bad++
				fmt.Fprintln(p.Stdout, err)
			}
			_ = bar.Add(1)
		}
		if bad > 0 {
			return fmt.Errorf("%d of %d files could not be verified", bad, len(files))
		}
		fmt.Fprintf(p.Stdout, "Verified %s.\n", audit.Count(int64(len(files)), "file"))
		return nil
	})
}

type takeOverArchive struct {
	service.Database `embed:""`

	Archive string  `env:"WAYBILL_ARCHIVE" required:"" placeholder:"FOLDER|URL" help:"The archive's location from now on."`
	Audit   audited `embed:""`
}

// Run is safe to repeat.
func (c takeOverArchive) Run(p *command.Process) error {
	return withDatabase(p, c.Database, func(pool *pgxpool.Pool) error {
		a, err := archiver.New(pool, archiver.Settings{Archive: c.Archive}, p.Getenv)
		if err != nil {
			return err
		}
		setAside, err := a.TakeOver(audit.WithReason(audit.WithActor(p.Ctx, c.Audit.Actor), c.Audit.Why))
		if err != nil {
			return err
		}
		fmt.Fprintf(p.Stdout, "This database's archive is at %s. Moved %s to _staging.\n", c.Archive, audit.Count(int64(setAside), "unknown file"))
		return nil
	})
}

type eraseMessages struct {
	service.Database `embed:""`

	Archive string  `env:"WAYBILL_ARCHIVE" required:"" placeholder:"FOLDER|URL" help:"The archive's location."`
	Audit   audited `embed:""`
}

// Run reads every file of orders.
func (c eraseMessages) Run(p *command.Process) error {
	return withDatabase(p, c.Database, func(pool *pgxpool.Pool) error {
		a, err := archiver.New(pool, archiver.Settings{Archive: c.Archive}, p.Getenv)
		if err != nil {
			return err
		}
		replaced, err := a.EraseMessages(audit.WithReason(audit.WithActor(p.Ctx, c.Audit.Actor), c.Audit.Why))
		fmt.Fprintf(p.Stdout, "Replaced %s.\n", audit.Count(replaced, "file"))
		return err
	})
}
