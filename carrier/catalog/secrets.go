package catalog

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"waybill/carrier"
	"waybill/internal/settingsfile"
)

// source is where secrets come from.
type source struct {
	// folder is what a relative secret_file is relative to: that of carriers.yaml.
	folder string
	getenv func(string) string
}

func (s source) secret(e entry) (string, error) {
	return s.resolve("secret", e.Secret, e.SecretFile, e.SecretEnv)
}

// resolve reads the settings NAME, NAME_file and NAME_env. It returns "" if none is set. Its errors
// never hold a secret.
func (s source) resolve(name string, inline any, file, variable string) (string, error) {
	switch {
	case inline != nil:
		return "", fmt.Errorf("%[1]s: is not allowed in this file: name a file in %[1]s_file, or a variable in %[1]s_env", name)
	case file != "" && variable != "":
		return "", fmt.Errorf("%[1]s_file, %[1]s_env: give only one of them", name)
	case variable != "":
		secret, err := settingsfile.Variable(s.getenv, variable)
		if err != nil {
			return "", fmt.Errorf("%s_env: %w", name, err)
		}
		return secret, nil
	case file != "":
		return s.read(name+"_file", file)
	}
	return "", nil
}

func (s source) path(name string) string {
	if name == "" || filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(s.folder, name)
}

func (s source) read(setting, file string) (string, error) {
	path := s.path(file)
	content, err := settingsfile.Read(path, settingsfile.Credentials)
	if _, unopened := errors.AsType[*fs.PathError](err); unopened && !filepath.IsAbs(file) && !settingsfile.LooksLikeName(file) {
		return "", fmt.Errorf("%s: no file of that name can be read. If you wrote the secret itself here, "+
			"put it in a file and write the file's path instead", setting)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", setting, err)
	}
	secret := strings.TrimSpace(string(content))
	if secret == "" {
		return "", fmt.Errorf("%s: %s is empty", setting, path)
	}
	return secret, nil
}

// Credentials returns a function that digests what selects the named account's customer at the carrier: the address and the
// secret in use. The digest is stored with each call, so it must stay the same in every release. It is too short to reveal a
// secret, and is never 0.
func (c *Catalog) Credentials(name string) func() int32 {
	account := c.carriers[name]
	fingerprint, _ := account.entry.hashes()
	return func() int32 {
		var secret string
		if holder, ok := account.carrier.(carrier.SecretHolder); ok {
			secret = holder.SecretInUse()
		}
		sum := sha256.Sum256([]byte(fingerprint + secret))
		return int32(binary.BigEndian.Uint32(sum[:])>>1) | 1
	}
}
