// Package patroni runs a Patroni cluster on loopback for failover tests.
package patroni

import (
	"context"
	"crypto/rand"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"waybill/internal/daemon"
	"waybill/internal/pgcluster"
)

// patroniConfig has no callbacks, no watchdog, and no address but loopback.
//
// It uses etcd's v2 API. With v3, a thawed Patroni 3.0.2 can overwrite the new leader's lock and
// discard its commits: https://github.com/patroni/patroni/pull/2689.
const patroniConfig = `
scope: waybill
name: $name
restapi: {listen: "$api", connect_address: "$api"}
etcd: {hosts: "$etcd"}
watchdog: {mode: "off"}
bootstrap:
  initdb: [{encoding: UTF8}, data-checksums, no-sync]
  dcs:
    ttl: 10
    loop_wait: 1
    retry_timeout: 4
    synchronous_mode: true
    synchronous_mode_strict: true
    postgresql: {use_pg_rewind: true, parameters: {wal_keep_size: 1GB}}
postgresql:
  listen: "$address"
  connect_address: "$address"
  bin_dir: "$bin"
  data_dir: "$dir/data"
  pgpass: "$dir/pgpass"
  basebackup: [{checkpoint: fast}, no-sync]
  remove_data_directory_on_rewind_failure: true
  authentication:
    superuser: {username: postgres, password: "$password"}
    replication: {username: replicator, password: "$password"}
  pg_hba: [host all all 127.0.0.1/32 scram-sha-256, host replication all 127.0.0.1/32 scram-sha-256]
  parameters: {unix_socket_directories: "", shared_buffers: 32MB, wal_retrieve_retry_interval: 500ms}
`

// Cluster is etcd and three Postgres nodes in strict synchronous mode, on loopback.
type Cluster struct {
	Nodes []*Node

	etcd     *Node
	password string
}

// Start installs missing packages without starting their services, and starts a cluster. The
// cluster is usable once Healthy reports true.
func Start(ctx context.Context, log io.Writer) (*Cluster, error) {
	bin, err := pgcluster.BinDir(ctx, log)
	if err != nil {
		return nil, err
	}
	for program, debian := range map[string]string{"etcd": "etcd-server", "patroni": "patroni"} {
		if _, err := daemon.Ensure(ctx, log, program, debian); err != nil {
			return nil, err
		}
	}
	p := &Cluster{password: rand.Text()}
	if err := p.start(ctx, bin); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

func (p *Cluster) start(ctx context.Context, bin string) (err error) {
	var free [8]string
	for i := range free {
		port, err := daemon.FreePort(ctx)
		if err != nil {
			return err
		}
		free[i] = fmt.Sprintf("127.0.0.1:%d", port)
	}
	client, peer := "http://"+free[6], "http://"+free[7]
	p.etcd, err = newNode("etcd", "etcd", "--data-dir=etcd", "--enable-v2",
		"--listen-client-urls="+client, "--advertise-client-urls="+client,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=default="+peer)
	if err != nil {
		return err
	}
	if err := p.etcd.Start(ctx); err != nil {
		return err
	}
	for i := range 3 {
		n, err := newNode(fmt.Sprintf("node%d", i+1), "patroni")
		if err != nil {
			return err
		}
		p.Nodes = append(p.Nodes, n)
		n.address, n.api = free[2*i], free[2*i+1]
		values := map[string]string{
			"name": n.Name, "api": n.api, "address": n.address, "dir": n.dir, "etcd": free[6], "bin": bin, "password": p.password,
		}
		n.env = append(n.env, "PATRONI_CONFIGURATION="+os.Expand(patroniConfig, func(key string) string { return values[key] }))
		if err := n.Start(ctx); err != nil {
			return err
		}
	}
	return nil
}

// URL lists all nodes, and sets neither target_session_attrs nor connect_timeout.
func (p *Cluster) URL() string {
	hosts := make([]string, len(p.Nodes))
	for i, n := range p.Nodes {
		hosts[i] = n.address
	}
	return "postgres://postgres:" + p.password + "@" + strings.Join(hosts, ",") + "/postgres?sslmode=disable"
}

// Healthy returns the primary and its synchronous standby, and whether both standbys are streaming.
func (p *Cluster) Healthy(ctx context.Context) (primary, standby *Node, ok bool) {
	for _, n := range p.Nodes {
		if _, err := n.request(ctx, http.MethodGet, "/synchronous", ""); err == nil {
			standby = n
			continue
		}
		var status struct {
			Replication []struct {
				State string `json:"state"`
			} `json:"replication"`
		}
		body, err := n.request(ctx, http.MethodGet, "/primary", "")
		if err != nil || json.Unmarshal(body, &status) != nil {
			continue
		}
		if r := status.Replication; len(r) == 2 && r[0].State == "streaming" && r[1].State == "streaming" {
			primary = n
		}
	}
	return primary, standby, primary != nil && standby != nil
}

// Close stops all processes and deletes their data.
func (p *Cluster) Close() (err error) {
	for _, n := range append([]*Node{p.etcd}, p.Nodes...) {
		if n != nil {
			n.Thaw()
			n.stop(syscall.SIGQUIT) // Unlike SIGKILL, it lets Postgres release its shared memory.
			err = errors.Join(err, n.guard.CleanUp())
		}
	}
	return err
}

// IsPrimary reports whether the node holds the leader lock and has finished its promotion.
func (n *Node) IsPrimary(ctx context.Context) bool {
	_, err := n.request(ctx, http.MethodGet, "/primary", "")
	return err == nil
}

// SwitchOver asks the primary to hand over to a standby.
func (n *Node) SwitchOver(ctx context.Context, to *Node) error {
	_, err := n.request(ctx, http.MethodPost, "/switchover", fmt.Sprintf(`{"leader": %q, "candidate": %q}`, n.Name, to.Name))
	return err
}

// request calls Patroni's REST API. Any status but 200 is an error.
func (n *Node) request(ctx context.Context, method, path, body string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, "http://"+n.api+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s of %s: %s: %s", path, n.Name, resp.Status, content)
	}
	return content, err
}

// Log returns the end of the output of Patroni and Postgres.
func (n *Node) Log() string {
	text, _ := os.ReadFile(filepath.Join(n.dir, "log"))
	return daemon.Tail(text)
}
