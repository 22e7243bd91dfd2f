package lineage

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// place is where a database runs. It is stored as JSON. Its zero value is unknown.
type place struct {
	StartedAt time.Time `json:"started_at"`
	Database  uint32    `json:"database"` // The OID, which a rename keeps.

	// Host is the server's address, or the name of this machine if the server runs on it.
	Host string `json:"host"`
	Port string `json:"port"`

	// Directory is the data directory, or "" if the role may not read it.
	Directory string `json:"directory"`

	// Volume identifies storage that outlives its servers, or is "". On Neon it is the timeline id, which every
	// branch and restore replaces.
	Volume string `json:"volume,omitempty"`

	// Endpoint is what the client dials. It can be a proxy or a list of hosts.
	Endpoint string `json:"endpoint"`
}

// movedFrom reports whether p may have other files than last. A private server changes its port at each start.
func (p place) movedFrom(last place) bool {
	switch {
	case last.Database == 0:
		return false
	case p.Volume != "" && last.Volume != "":
		return p.Volume != last.Volume
	case p.Host != last.Host:
		return true
	case p.Directory != "" && last.Directory != "":
		return p.Directory != last.Directory
	default:
		return p.Port != last.Port
	}
}

// onlyPortDiffers reports whether the server and the names that lead to it are the same, apart from their ports.
func (p place) onlyPortDiffers(last place) bool {
	return p.Host == last.Host && !differ(p.Directory, last.Directory) &&
		slices.EqualFunc(strings.Split(p.Endpoint, ","), strings.Split(last.Endpoint, ","), func(a, b string) bool {
			return a[:strings.LastIndexByte(a, ':')+1] == b[:strings.LastIndexByte(b, ':')+1]
		})
}

func locate(ctx context.Context, tx pgx.Tx, p *place) error {
	// pg_settings omits what the role may not read.
	err := tx.QueryRow(ctx, `
		SELECT coalesce(host(inet_server_addr()), ''), current_setting('port'),
			coalesce((SELECT setting FROM pg_settings WHERE name = 'data_directory'), '')`).Scan(&p.Host, &p.Port, &p.Directory)
	if err == nil {
		_, err = optional(ctx, tx, `SELECT coalesce(current_setting('neon.timeline_id', true), '')`, nil, &p.Volume)
	}
	if err != nil {
		return err
	}
	config := tx.Conn().Config()
	if local(p.Host) && local(config.Host) {
		p.Host, _ = os.Hostname() // Without a name, the port and directory are still compared.
	}
	hosts := []string{net.JoinHostPort(config.Host, strconv.Itoa(int(config.Port)))}
	for _, fallback := range config.Fallbacks {
		hosts = append(hosts, net.JoinHostPort(fallback.Host, strconv.Itoa(int(fallback.Port))))
	}
	slices.Sort(hosts)
	p.Endpoint = strings.Join(slices.Compact(hosts), ",")
	return nil
}

// local reports whether a host is a Unix socket or a loopback address.
func local(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "" || host == "localhost" || strings.HasPrefix(host, "/") || err == nil && address.IsLoopback()
}
