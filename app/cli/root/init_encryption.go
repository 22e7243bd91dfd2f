package root

import (
	"path/filepath"
	"regexp"

	"waybill/internal/settingsfile"
	"waybill/webhook"
)

// encryptionHeading precedes the key in waybill.env. It is not in the packaged file, which is the same everywhere.
const encryptionHeading = "\n# Encrypts webhook secrets. Every API and worker needs the same value. Back it up separately from the database.\n" +
	webhook.KeysVariable + "="

var encryptionSetting = regexp.MustCompile(regexp.QuoteMeta(encryptionHeading) + `.*\n`)

// addEncryptionKey adds the key for webhook secrets to the files that init will write. It keeps the key of a starter
// file, which may already be in use. It generates none for an existing installation, whose workers would lack that key
// and so could not sign events.
func (c *initCommand) addEncryptionKey(files map[string]string, isNew bool) map[string]string {
	starter, _ := settingsfile.Read(filepath.Join(c.Dir, envFile), settingsfile.YAML) // An unreadable file is never replaced.
	setting := string(encryptionSetting.Find(starter))
	if setting == "" && isNew {
		setting = encryptionHeading + settingsfile.QuoteEnv(webhook.NewKey()) + "\n"
	}
	files[envFile] += setting
	return files
}
