package evaluate

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"reflect"

	"waybill/reconcile/store"
)

const rulesFile = "rules_file"

// noteRulesFile remembers the file that the saved rules came from.
func (s *savedSettings) noteRulesFile() {
	switch {
	case s.sources["rules"] == "":
		delete(s.sources, rulesFile)
	case s.Rules.file != "":
		s.sources[rulesFile] = s.Rules.file
	}
}

// SavedRules returns the rules of a carrier's latest evaluation. If their file has changed since, it also
// returns the file's path. A process that cannot open the file, such as one on another host, sees no change.
func SavedRules(ctx context.Context, db store.DB, name string) (rules Rules, changedFile string, err error) {
	saved, _, err := (&Session{db: db}).savedSettings(ctx, name)
	path := saved.sources[rulesFile]
	if err == nil && saved.sources["rules"] == "" {
		// The carrier may have been added to the file that the nightly run reads for the others.
		err = db.QueryRow(ctx, `SELECT coalesce(min(sources ->> $1), '') FROM reconcile_checkpoints WHERE sources ->> 'rules' = $2`,
			rulesFile, fromConfig).Scan(&path)
	}
	if err != nil || !isRegularFile(path) {
		return saved.Rules, "", err
	}
	names, err := store.New(db).Names(ctx)
	if err != nil {
		return saved.Rules, "", err
	}
	all, loadErr := LoadRules(path)
	current, listed := all[names.Name(name)]
	for entry, r := range all {
		if !listed && names.ID(entry) == name { // The file uses a former name.
			current = r
		}
	}
	if saved.sources["rules"] == fromFlag {
		current.GraceDays = saved.Rules.GraceDays // It may have come from a flag of its own.
	}
	current.file = "" // It is not saved with the rules.
	if errors.Is(loadErr, fs.ErrPermission) || loadErr == nil && reflect.DeepEqual(current, saved.Rules) {
		path = ""
	}
	return saved.Rules, path, nil
}

// isRegularFile is false for a pipe, which could block a reader.
func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
