//go:build install

package install

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
	"waybill/internal/pgcluster"
	"waybill/internal/settingsfile"
	"waybill/test/testdb"
)

// stack runs the services of docker-compose.yml as plain processes.
type stack struct {
	t        *testing.T
	services map[string]composeService
	image    image
	postgres *pgcluster.Cluster

	// project stands in for the reader's clone. volumes has a folder for each named volume.
	project, volumes string

	// addrs maps the ports of each container, such as "worker.1:9081", to loopback addresses.
	addrs      map[string]string
	containers map[string][]*container
}

// newStack returns a stack without an image, in a clone that has the repository's deploy folder.
func newStack(t *testing.T, variables map[string]string) *stack {
	t.Helper()
	s := &stack{
		t: t, services: readCompose(t, variables),
		project: t.TempDir(), volumes: t.TempDir(), addrs: map[string]string{}, containers: map[string][]*container{},
	}
	require.NoError(t, os.CopyFS(filepath.Join(s.project, "deploy"), os.DirFS("../../deploy")))
	return s
}

// container is one replica of a service. Its root is the folder that stands in for "/".
type container struct {
	name, root string
	service    composeService
	env        []string

	process *exec.Cmd
	cancel  context.CancelFunc
	exited  chan struct{}
}

// up starts a service, once the conditions on its dependencies hold. It does nothing for a service that has started.
func (s *stack) up(name string) {
	if _, started := s.containers[name]; started {
		return
	}
	service, ok := s.services[name]
	require.True(s.t, ok, "there is no service %s", name)
	s.containers[name] = nil
	for _, other := range slices.Sorted(maps.Keys(service.DependsOn)) {
		s.up(other)
		switch condition := service.DependsOn[other].Condition; condition {
		case "service_healthy":
			s.awaitHealthy(other)
		case "service_completed_successfully":
			require.Equal(s.t, "no", s.services[other].Restart, "Compose would start %s again and again", other)
			for _, c := range s.containers[other] {
				require.Zero(s.t, s.awaitExit(c), c.name)
			}
		default:
			require.Equal(s.t, "service_started", condition)
		}
	}
	if strings.HasPrefix(service.Image, "postgres:") {
		s.startPostgres(name, service)
		return
	}
	for replica := range max(1, service.Deploy.Replicas) {
		c := s.create(name+"."+strconv.Itoa(replica), service)
		s.containers[name] = append(s.containers[name], c)
		s.start(c)
	}
}

// startPostgres runs the service's entry point, with a stand-in for the image's own. Like the image, it applies the
// password only to a new database.
func (s *stack) startPostgres(name string, service composeService) {
	c := s.create(name+".0", service)
	// A child process writes the program, because a file that this process has open for writing cannot be run.
	shell(s.t, c.root, `printf '#!/bin/sh\n%s\n' "$1" > docker-entrypoint.sh; chmod +x docker-entrypoint.sh`,
		`[ "$*" = postgres ] && printenv POSTGRES_PASSWORD`)
	cmd := exec.CommandContext(s.t.Context(), service.Entrypoint[0])
	for _, word := range slices.Concat(service.Entrypoint[1:], service.Command) {
		cmd.Args = append(cmd.Args, s.translate(c, word))
	}
	cmd.Env, cmd.Stderr = append(c.env, "PATH="+c.root+":"+os.Getenv("PATH")), s.t.Output()
	password, err := cmd.Output()
	require.NoError(s.t, err)
	if s.postgres == nil {
		s.createDatabase(name, strings.TrimSuffix(string(password), "\n"))
	}
}

// createDatabase does what the postgres image does with an empty volume.
func (s *stack) createDatabase(name, password string) {
	t, env := s.t, s.services[name].Environment
	writeFile(t, filepath.Join(s.volumes, name, "PG_VERSION"), "17\n")
	cluster, err := pgcluster.Start(t.Context(), pgcluster.Config{Durable: true, Log: t.Output()})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	s.postgres, s.addrs[name+".0:5432"] = cluster, "127.0.0.1:"+strconv.Itoa(cluster.Port())
	conn, err := pgx.Connect(t.Context(), cluster.URL("postgres"))
	require.NoError(t, err)
	defer func() { require.NoError(t, conn.Close(t.Context())) }()
	rules := testdb.Value[string](t, conn, `SHOW hba_file`)
	writeFile(t, rules, "host all "+env["POSTGRES_USER"]+" 127.0.0.1/32 scram-sha-256\n"+readFile(t, rules))
	for _, sql := range []string{
		`SELECT pg_reload_conf()`,
		`CREATE ROLE ` + env["POSTGRES_USER"] + ` LOGIN SUPERUSER PASSWORD $p$` + password + `$p$`,
		`CREATE DATABASE ` + env["POSTGRES_DB"],
	} {
		testdb.Exec(t, conn, sql)
	}
}

// awaitHealthy runs a service's health check until it passes, for as long as Compose would.
func (s *stack) awaitHealthy(name string) {
	check := s.services[name].Healthcheck
	require.NotNil(s.t, check, "%s has no health check", name)
	require.Equal(s.t, "CMD", check.Test[0])
	probe := func() *exec.Cmd { return s.command(s.t.Context(), s.containers[name][0], check.Test[1:]) }
	if len(s.containers[name]) == 0 {
		probe = func() *exec.Cmd {
			cmd := exec.CommandContext(s.t.Context(), s.postgres.Program(check.Test[1]), check.Test[2:]...)
			cmd.Env = []string{"PGPORT=" + strconv.Itoa(s.postgres.Port())}
			return cmd
		}
	}
	limit := time.Duration(check.Retries) * s.duration(check.Interval)
	require.Eventually(s.t, func() bool { return probe().Run() == nil }, limit, 100*time.Millisecond, "%s is unhealthy", name)
}

// create prepares a container's mounts and environment.
func (s *stack) create(name string, service composeService) *container {
	t := s.t
	c := &container{name: name, root: t.TempDir(), service: service}
	for _, volume := range service.Volumes {
		parts := strings.Split(volume, ":")
		source, target := parts[0], filepath.Join(c.root, parts[1])
		if info, err := os.Stat(filepath.Join(s.project, source)); strings.HasPrefix(source, "./") && err == nil && !info.IsDir() {
			writeFile(t, target, s.translate(c, readFile(t, filepath.Join(s.project, source))))
			continue
		}
		folder := filepath.Join(s.project, source)
		if !strings.HasPrefix(source, "./") {
			folder = filepath.Join(s.volumes, source)
			if service.Image == s.services[builder].Image && !strings.HasSuffix(volume, ":ro") {
				require.DirExists(t, filepath.Join(s.image.owned, parts[1]), "the volume %s would belong to root", source)
			}
		}
		// Like Docker, this makes a folder of a source that does not exist.
		require.NoError(t, os.MkdirAll(folder, 0o700))
		require.NoError(t, os.MkdirAll(filepath.Dir(target), 0o700))
		require.NoError(t, os.Symlink(folder, target))
	}
	for _, mount := range service.Tmpfs {
		path, _, _ := strings.Cut(mount, ":")
		require.NoError(t, os.MkdirAll(filepath.Join(c.root, path), 0o700))
	}
	// Without a tmpfs, this folder is missing, so temporary files fail as they would on a read-only root.
	c.env = []string{"TMPDIR=" + filepath.Join(c.root, "tmp")}
	for name, value := range s.environment(service) {
		c.env = append(c.env, name+"="+s.translate(c, value))
	}
	return c
}

// environment returns a service's variables. As in Compose, "environment" overrides "env_file", even with an empty value.
func (s *stack) environment(service composeService) map[string]string {
	env := map[string]string{}
	for _, file := range service.EnvFile {
		content, err := os.ReadFile(filepath.Join(s.project, file.Path))
		if os.IsNotExist(err) && file.Required != nil && !*file.Required {
			continue
		}
		require.NoError(s.t, err)
		variables, err := settingsfile.ParseEnv(content)
		require.NoError(s.t, err)
		maps.Copy(env, variables)
	}
	maps.Copy(env, service.Environment)
	return env
}

// follow runs the lines of a code block in the project's folder, and returns the last one's output.
func (s *stack) follow(block string) (out string) {
	for line := range strings.Lines(block) {
		line = strings.TrimSpace(line)
		switch words := strings.Fields(line); {
		case line == "docker compose up -d":
			for _, name := range slices.Sorted(maps.Keys(s.services)) {
				if len(s.services[name].Profiles) == 0 {
					s.up(name)
				}
			}
		case strings.HasPrefix(line, "docker compose up -d --force-recreate "):
			for _, name := range words[5:] {
				for _, c := range s.containers[name] {
					s.stop(c)
				}
				delete(s.containers, name)
				s.up(name)
			}
		case strings.HasPrefix(line, "docker compose exec "):
			output, err := s.command(s.t.Context(), s.containers[words[3]][0], words[4:]).Output()
			require.NoError(s.t, err, "%s: %s", line, output)
			out = string(output)
		default:
			require.NotContains(s.t, line, "docker", "teach follow the new command")
			out = shell(s.t, s.project, line)
		}
	}
	return strings.TrimSpace(out)
}

var (
	hostAndPort  = regexp.MustCompile(`[\w.-]+:\d+`)
	absolutePath = regexp.MustCompile(`(^|[\s=])(/[a-z])`)
)

// translate replaces the addresses and the absolute paths in a text with those that stand in for them.
func (s *stack) translate(c *container, text string) string {
	text = absolutePath.ReplaceAllString(text, "${1}"+c.root+"${2}")
	return hostAndPort.ReplaceAllStringFunc(text, func(addr string) string {
		host, port, _ := strings.Cut(addr, ":")
		if _, isService := s.services[host]; isService {
			return s.addr(host+".0", port)
		}
		if host == "0.0.0.0" { // Nothing outside a container can reach a listener on its loopback address.
			return s.addr(c.name, port)
		}
		return addr
	})
}

// addr returns the loopback address of a container's port.
func (s *stack) addr(container, port string) string {
	key := container + ":" + port
	if s.addrs[key] == "" {
		free, err := daemon.FreePort(s.t.Context())
		require.NoError(s.t, err)
		s.addrs[key] = fmt.Sprintf("127.0.0.1:%d", free)
	}
	return s.addrs[key]
}

// published returns the URL that stands in for a service's published port on the host.
func (s *stack) published(name, hostPort string) string {
	for _, mapping := range s.services[name].Ports {
		if port, ok := strings.CutPrefix(mapping, "127.0.0.1:"+hostPort+":"); ok {
			return "http://" + s.addr(name+".0", port)
		}
	}
	require.FailNow(s.t, "port not published", "%s has no port %s on loopback", name, hostPort)
	return ""
}

// command returns a command that runs as if it were inside the container.
func (s *stack) command(ctx context.Context, c *container, words []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, s.image.program(s.t, words[0]))
	for _, word := range words[1:] {
		cmd.Args = append(cmd.Args, s.translate(c, word))
	}
	cmd.Dir, cmd.Env, cmd.Stderr = c.root, c.env, s.t.Output()
	return cmd
}

// start runs a container's command until it is stopped or the test ends.
func (s *stack) start(c *container) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(s.t.Context()))
	cmd, exited := s.command(ctx, c, c.service.Command), make(chan struct{})
	cmd.Stdout = s.t.Output()
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = s.duration(cmp.Or(c.service.StopGracePeriod, "10s"))
	c.process, c.cancel, c.exited = cmd, cancel, exited
	require.NoError(s.t, cmd.Start())
	go func() {
		defer close(exited)
		_ = cmd.Wait() // awaitExit reports the status.
	}()
	s.t.Cleanup(func() {
		cancel()
		<-exited
	})
}

// stop sends SIGTERM, and requires the container to exit cleanly within its grace period.
func (s *stack) stop(c *container) {
	c.cancel()
	require.Zero(s.t, s.awaitExit(c), c.name)
}

func (s *stack) awaitExit(c *container) (status int) {
	select {
	case <-c.exited:
	case <-time.After(5 * time.Minute):
		require.FailNow(s.t, c.name+" has not exited")
	}
	return c.process.ProcessState.ExitCode()
}

func (s *stack) duration(text string) time.Duration {
	d, err := time.ParseDuration(text)
	require.NoError(s.t, err)
	return d
}
