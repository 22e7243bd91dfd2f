package archiver

import (
	"errors"
	"fmt"
	"time"

	"waybill/storage/archive"
)

const day = 24 * time.Hour

// Settings are the flags and environment variables that turn archiving on.
type Settings struct {
	Archive          string `name:"archive" env:"WAYBILL_ARCHIVE" placeholder:"FOLDER|URL" help:"Where history is archived: an existing folder that every program sees at this path, or an S3 location written like WAYBILL_DOCUMENT_STORE."`
	ArchiveAfterDays int    `name:"archive-after-days" env:"WAYBILL_ARCHIVE_AFTER_DAYS" placeholder:"DAYS" help:"Move finished orders and settled invoice lines to the archive after this many days, at least 90 (default: never). It needs a WAYBILL_KEEP_PERSONAL_DATA_DAYS that is no longer."`
}

// Period is the age at which history is archived, or 0 if archiving is off.
func (s Settings) Period() time.Duration { return time.Duration(s.ArchiveAfterDays) * day }

// Check reports what is wrong with the settings, given the retention period of personal data.
func (s Settings) Check(keepPersonalDataDays int) error {
	const maxDays = 36_500
	switch least := int(archive.MinAge / day); {
	case s.ArchiveAfterDays == 0:
		return nil
	case s.ArchiveAfterDays < least || s.ArchiveAfterDays > maxDays:
		return fmt.Errorf("WAYBILL_ARCHIVE_AFTER_DAYS: %d is not between %d and %d. A label can be voided for %[2]d days, and an archived one cannot",
			s.ArchiveAfterDays, least, maxDays)
	case s.Archive == "":
		return errors.New("WAYBILL_ARCHIVE_AFTER_DAYS needs WAYBILL_ARCHIVE, the folder or bucket to write to")
	case keepPersonalDataDays <= 0 || keepPersonalDataDays > s.ArchiveAfterDays:
		return fmt.Errorf("archiving erases addresses, notes and documents: set WAYBILL_KEEP_PERSONAL_DATA_DAYS to %d or less", s.ArchiveAfterDays)
	}
	return nil
}
