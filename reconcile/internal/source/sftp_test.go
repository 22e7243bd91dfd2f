package source

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/pkg/sftp"
	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

const password = "invented"

var errDenied = errors.New("denied")

// startSFTP serves one connection on loopback, with a folder that holds a.csv.
func startSFTP(t *testing.T, config *ssh.ServerConfig) *SFTP {
	t.Helper()
	_, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	key, err := ssh.NewSignerFromKey(private)
	require.NoError(t, err)
	config.AddHostKey(key)
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if conn, err := listener.Accept(); err == nil {
			serveSFTP(conn, config)
		}
	}()
	t.Cleanup(func() {
		_ = listener.Close()
		<-done
	})
	addr, _ := listener.Addr().(*net.TCPAddr)
	s := &SFTP{Host: "127.0.0.1", Port: addr.Port, User: "u", Path: t.TempDir(), PasswordEnv: "P", KnownHosts: filepath.Join(t.TempDir(), "hosts")}
	require.NoError(t, os.WriteFile(s.KnownHosts, []byte(knownhosts.Line([]string{s.address()}, key.PublicKey())), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(s.Path, "a.csv"), nil, 0o600))
	return s
}

func serveSFTP(conn net.Conn, config *ssh.ServerConfig) {
	defer func() { _ = conn.Close() }()
	_, channels, requests, err := ssh.NewServerConn(conn, config)
	if err != nil {
		return
	}
	go ssh.DiscardRequests(requests)
	for offered := range channels {
		channel, requests, err := offered.Accept()
		if err != nil {
			return
		}
		if subsystem, ok := <-requests; ok && subsystem.Reply(true, nil) == nil {
			if server, err := sftp.NewServer(channel, sftp.ReadOnly()); err == nil {
				_ = server.Serve()
			}
		}
		_ = channel.Close()
	}
}

// prompting asks each round's prompts in turn, and accepts only the password as an answer.
func prompting(rounds ...[]string) *ssh.ServerConfig {
	return &ssh.ServerConfig{KeyboardInteractiveCallback: func(_ ssh.ConnMetadata, ask ssh.KeyboardInteractiveChallenge) (*ssh.Permissions, error) {
		for _, prompts := range rounds {
			answers, err := ask("", "Welcome", prompts, make([]bool, len(prompts)))
			if err != nil || slices.ContainsFunc(answers, func(answer string) bool { return answer != password }) {
				return nil, errDenied
			}
		}
		return &ssh.Permissions{}, nil
	}}
}

func TestSFTPPassword(t *testing.T) {
	t.Parallel()
	plain := &ssh.ServerConfig{PasswordCallback: func(_ ssh.ConnMetadata, given []byte) (*ssh.Permissions, error) {
		if string(given) != password {
			return nil, errDenied
		}
		return &ssh.Permissions{}, nil
	}}
	for name, tt := range map[string]struct {
		server         *ssh.ServerConfig
		given, wantErr string
	}{
		"Password":      {plain, password, ""},
		"Interactive":   {prompting(nil, []string{"Password:"}, nil), password, ""},
		"WrongPassword": {prompting([]string{"Password:"}), "mistyped", "unable to authenticate"},
		"SecondFactor":  {prompting([]string{"Password:"}, []string{"Code:"}), password, `asks for "Code:"`},
		"TwoPrompts":    {prompting([]string{"Password:", "Code:"}), password, "only the password"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var names []string
			err := startSFTP(t, tt.server).Each(t.Context(), func(string) string { return tt.given }, func(f File) error {
				names = append(names, f.Name)
				return nil
			})
			if tt.wantErr != "" {
				require.ErrorContains(t, err, tt.wantErr)
				require.NotContains(t, err.Error(), tt.given)
				return
			}
			require.NoError(t, err)
			require.Equal(t, []string{"a.csv"}, names)
		})
	}
}

func TestSFTPFilesHaveASizeLimit(t *testing.T) {
	t.Parallel()
	for setting, s := range map[string]*SFTP{
		"known_hosts": {Host: "127.0.0.1:1", KnownHosts: "/dev/zero"},
		"key_file":    {Host: "127.0.0.1:1", KnownHosts: os.DevNull, KeyFile: "/dev/zero"},
	} {
		_, err := s.connect(t.Context(), nil)
		require.ErrorContains(t, err, setting+": /dev/zero: the file is larger than the limit")
	}
}

func TestKnownHostsMayBeAPipe(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer func() { require.NoError(t, r.Close()) }()
	key, err := ssh.NewPublicKey(make(ed25519.PublicKey, ed25519.PublicKeySize))
	require.NoError(t, err)
	_, err = fmt.Fprintln(w, knownhosts.Line([]string{"127.0.0.1"}, key))
	require.NoError(t, errors.Join(err, w.Close()))
	verify, err := loadKnownHosts(fmt.Sprint("/dev/fd/", r.Fd()))
	require.NoError(t, err)
	require.NoError(t, verify("127.0.0.1:22", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 22}, key))
}

func TestSubfoldersAreListedButNotEntered(t *testing.T) {
	t.Parallel()
	remote := startSFTP(t, prompting([]string{"Password:"}))
	require.NoError(t, os.Mkdir(filepath.Join(remote.Path, "ups"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(remote.Path, "ups", "b.csv"), nil, 0o600))
	require.NoError(t, os.Symlink("ups", filepath.Join(remote.Path, "link")))
	for _, from := range []Source{remote, Folder(remote.Path)} {
		isDir := map[string]bool{}
		require.NoError(t, from.Each(t.Context(), func(string) string { return password }, func(f File) error {
			isDir[f.Name] = f.IsDir
			return nil
		}))
		require.Equal(t, map[string]bool{"a.csv": false, "ups": true, "link": true}, isDir, from)
	}
}
