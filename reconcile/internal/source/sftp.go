package source

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"waybill/internal/settingsfile"
)

// SFTP is a folder on an SFTP server. Its subfolders are not read.
type SFTP struct {
	Host string `yaml:"host"`
	// Port defaults to 22.
	Port int    `yaml:"port"`
	User string `yaml:"user"`
	Path string `yaml:"path"`
	// KnownHosts is an OpenSSH known_hosts file. It is required.
	KnownHosts string `yaml:"known_hosts"`
	// KeyFile is an unencrypted private key. PasswordEnv names the variable with the password.
	KeyFile     string `yaml:"key_file"`
	PasswordEnv string `yaml:"password_env"`
}

const connectTimeout = 30 * time.Second

func (s *SFTP) address() string { return net.JoinHostPort(s.Host, strconv.Itoa(cmp.Or(s.Port, 22))) }

func (s *SFTP) String() string {
	return "sftp://" + s.User + "@" + s.address() + path.Join("/", s.Path)
}

// Validate implements [Source].
func (s *SFTP) Validate() error {
	if s.Host == "" || s.User == "" || s.KnownHosts == "" || s.KeyFile+s.PasswordEnv == "" {
		return errors.New("sftp needs host, user, known_hosts, and key_file or password_env")
	}
	return nil
}

// Each implements [Source].
func (s *SFTP) Each(ctx context.Context, getenv func(string) string, visit func(File) error) error {
	conn, err := s.connect(ctx, getenv)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	client, err := sftp.NewClient(conn)
	if err != nil {
		return err
	}
	defer func() { _ = client.Close() }()
	entries, err := client.ReadDirContext(ctx, cmp.Or(s.Path, "."))
	for _, info := range entries {
		name, full := info.Name(), path.Join(s.Path, info.Name())
		if info.Mode()&fs.ModeSymlink != 0 {
			if target, err := client.Stat(full); err == nil {
				info = target
			}
		}
		open := func() (io.ReadCloser, error) { return client.Open(full) }
		stat := func() (fs.FileInfo, error) { return client.Stat(full) }
		if err := visit(File{Name: name, Version: version(info), Open: open, IsDir: info.IsDir(), stat: stat}); err != nil {
			return err
		}
	}
	return err
}

func (s *SFTP) connect(ctx context.Context, getenv func(string) string) (*ssh.Client, error) {
	verify, hostsErr := loadKnownHosts(s.KnownHosts)
	auth, err := s.auth(getenv)
	if err := cmp.Or(hostsErr, err); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	tcp, err := new(net.Dialer).DialContext(ctx, "tcp", s.address())
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = tcp.Close() })()
	conn, channels, requests, err := ssh.NewClientConn(tcp, s.address(), &ssh.ClientConfig{
		User: s.User, Auth: auth, HostKeyCallback: verify, HostKeyAlgorithms: s.knownAlgorithms(verify, tcp.RemoteAddr()),
	})
	if _, untrusted := errors.AsType[*knownhosts.KeyError](err); untrusted {
		return nil, fmt.Errorf("the server's host key is not the one in %s: confirm its fingerprint with the carrier", s.KnownHosts)
	}
	if err != nil {
		return nil, err
	}
	return ssh.NewClient(conn, channels, requests), nil
}

// loadKnownHosts applies the size limit. The library takes only paths, so a pipe is copied to a file.
func loadKnownHosts(path string) (ssh.HostKeyCallback, error) {
	content, err := settingsfile.Read(path, settingsfile.Credentials)
	if err != nil {
		return nil, fmt.Errorf("known_hosts: %w", err)
	}
	if info, err := os.Stat(path); err == nil && info.Mode()&os.ModeNamedPipe == 0 {
		return knownhosts.New(path)
	}
	copied, err := os.CreateTemp("", "known_hosts")
	if err != nil {
		return nil, fmt.Errorf("known_hosts: %w", err)
	}
	defer func() { _ = os.Remove(copied.Name()) }()
	_, err = copied.Write(content)
	if err := errors.Join(err, copied.Close()); err != nil {
		return nil, fmt.Errorf("known_hosts: %w", err)
	}
	return knownhosts.New(copied.Name())
}

// knownAlgorithms returns the key types that known_hosts lists for the server. Otherwise a server
// with several keys may present one that is not listed.
func (s *SFTP) knownAlgorithms(verify ssh.HostKeyCallback, remote net.Addr) (algorithms []string) {
	probe, _ := ssh.NewPublicKey(make(ed25519.PublicKey, ed25519.PublicKeySize))
	if mismatch, ok := errors.AsType[*knownhosts.KeyError](verify(s.address(), remote, probe)); ok {
		for _, known := range mismatch.Want {
			if known.Key.Type() == ssh.KeyAlgoRSA {
				algorithms = append(algorithms, ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256)
			}
			algorithms = append(algorithms, known.Key.Type())
		}
	}
	return algorithms
}

func (s *SFTP) auth(getenv func(string) string) (methods []ssh.AuthMethod, err error) {
	if s.KeyFile != "" {
		pem, readErr := settingsfile.Read(s.KeyFile, settingsfile.Credentials)
		signer, err := ssh.ParsePrivateKey(pem)
		if err := cmp.Or(readErr, err); err != nil {
			return nil, fmt.Errorf("key_file: %w", err)
		}
		methods = append(methods, ssh.PublicKeys(signer))
	}
	if s.PasswordEnv == "" {
		return methods, nil
	}
	password, err := settingsfile.Variable(getenv, s.PasswordEnv)
	return append(methods, ssh.Password(password), ssh.KeyboardInteractive(answerWith(password))), err
}

// answerWith gives the password to the first prompt for hidden input. Any other prompt asks for something
// else, such as a one-time code or a new password. A round without prompts only shows a message.
func answerWith(password string) ssh.KeyboardInteractiveChallenge {
	answered := false
	return func(_, _ string, prompts []string, echoed []bool) ([]string, error) {
		switch {
		case len(prompts) == 0:
			return nil, nil
		case answered || len(prompts) > 1 || echoed[0]:
			return nil, fmt.Errorf("the server asks for %.80q, and Waybill can give only the password, once: "+
				"check password_env, or use key_file", strings.Join(prompts, " "))
		}
		answered = true
		return []string{password}, nil
	}
}
