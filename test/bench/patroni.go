package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/test/internal/replicatedpg"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// patroniScript starts etcd and Patroni on a host. Its arguments are a directory, the host's name, its address on the heartbeat
// network, and Patroni's timings. As under Quorate, replication uses that network and data checksums are on.
const patroniScript = `dir=$1 name=$2 address=$3 timings=$4
install -d -o postgres -g postgres -m 700 $dir
cd $dir
cat >patroni.yml <<END
scope: bench
name: $name
restapi: {listen: "0.0.0.0:8008", connect_address: "$address:8008"}
etcd3: {hosts: "10.77.1.11:2379,10.77.1.12:2379,10.77.1.13:2379"}
bootstrap:
  initdb: [data-checksums]
  dcs:
    {$timings synchronous_mode: true, postgresql: {use_pg_rewind: true, parameters: {wal_keep_size: 256MB}, pg_hba: [
      "local all all peer", "local replication all peer",
      "host all all 10.77.0.0/16 scram-sha-256", "host replication all 10.77.0.0/16 scram-sha-256"]}}
postgresql:
  listen: 0.0.0.0:5433
  connect_address: $address:5433
  data_dir: $dir/data
  bin_dir: $(ls -d /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
  pgpass: $dir/pgpass
  use_unix_socket: true
  use_unix_socket_repl: true
  parameters: {unix_socket_directories: /tmp}
  authentication:
    superuser: {username: postgres, password: for-the-lab-only}
    replication: {username: replicator, password: for-the-lab-only}
END
setsid etcd --name $name --data-dir $dir/etcd --listen-peer-urls http://$address:2380 --initial-advertise-peer-urls http://$address:2380 \
  --listen-client-urls http://$address:2379 --advertise-client-urls http://$address:2379 \
  --initial-cluster node-a=http://10.77.1.11:2380,node-b=http://10.77.1.12:2380,node-c=http://10.77.1.13:2380 \
  >>/var/log/patroni-etcd.log 2>&1 </dev/null &
HOME=$dir setsid setpriv --reuid=postgres --regid=postgres --clear-groups patroni patroni.yml >>/var/log/patroni.log 2>&1 </dev/null &`

// patroni is Debian's Patroni in synchronous mode, with an etcd member on each host.
type patroni struct {
	lab *lab.Lab
	dir string
	// timings are entries of a YAML map, each with a comma.
	timings string
}

func (p *patroni) start(ctx context.Context) error {
	for _, host := range stockHosts {
		if _, err := p.lab.Exec(ctx, host, "sh", "-c", "command -v patroni && command -v etcd"); err != nil {
			return fmt.Errorf("the peer is not installed: run make bench-replicated: %w", err)
		}
		if err := p.boot(ctx, host); err != nil {
			return err
		}
	}
	primary, _, err := p.settle(ctx)
	if err == nil {
		_, err = p.lab.Exec(ctx, primary, "setpriv", "--reuid=postgres", "psql", "-Xq", "-h", "/tmp", "-p", replicatedpg.Port, "-U", "postgres",
			"-v", "ON_ERROR_STOP=1", "-c", fmt.Sprintf("CREATE ROLE %s LOGIN PASSWORD '%s'", replicatedpg.User, replicatedpg.Password),
			"-c", "CREATE DATABASE "+replicatedpg.User, "-c", `\connect `+replicatedpg.User, "-c", replicatedpg.Schema)
	}
	return err
}

func (p *patroni) boot(ctx context.Context, host string) error {
	address := strings.Replace(replicatedpg.Address(host), "10.77.2.", "10.77.1.", 1)
	_, err := p.lab.Exec(ctx, host, "sh", "-ec", patroniScript, "sh", p.dir, host, address, p.timings)
	return err
}

func (p *patroni) settle(ctx context.Context) (primary, standby string, err error) {
	reinitializeAt := time.Now().Add(recovery)
	err = observe.Wait(ctx, 3*recovery, "Patroni has a leader and two standbys", func(ctx context.Context) (bool, string, error) {
		time.Sleep(250 * time.Millisecond)
		out, err := p.request(ctx, "node-a", "/cluster")
		var cluster struct {
			Members []struct {
				Name, Role, State string
				Timeline          int
			}
		}
		if err != nil || json.Unmarshal([]byte(out), &cluster) != nil {
			return false, out, err
		}
		byRole := map[string]string{}
		timeline := 0
		for _, m := range cluster.Members {
			timeline = max(timeline, m.Timeline)
		}
		for _, m := range cluster.Members {
			switch {
			case (m.State == "running" || m.State == "streaming") && m.Timeline == timeline:
				byRole[m.Role] = m.Name
			case m.Role == "replica" && time.Now().After(reinitializeAt):
				// A former primary does not always rejoin. Its operator would copy it again, which is outside every measurement.
				reinitializeAt = time.Now().Add(recovery)
				if _, err := p.request(ctx, m.Name, "/reinitialize", "--data", `{"force":true}`); err != nil {
					return false, out, err
				}
			}
		}
		primary, standby = byRole["leader"], byRole["sync_standby"]
		return primary != "" && standby != "" && byRole["replica"] != "", out, nil
	})
	return primary, standby, err
}

func (p *patroni) switchover(ctx context.Context, from, to string) error {
	_, err := p.request(ctx, from, "/switchover", "--data", fmt.Sprintf(`{"leader":%q,"candidate":%q}`, from, to))
	return err
}

func (p *patroni) request(ctx context.Context, host, path string, args ...string) (string, error) {
	url := "http://" + replicatedpg.Address(host) + ":8008" + path
	out, err := p.lab.Exec(ctx, lab.Client, append([]string{"curl", "-sS", "--fail-with-body", "--max-time", "60", url}, args...)...)
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", url, err, out)
	}
	return out, err
}

// stop power-cycles the hosts, which do not start Patroni by themselves.
func (p *patroni) stop(ctx context.Context) error {
	var errs []error
	for _, host := range stockHosts {
		_, err := p.lab.Kill(ctx, host)
		errs = append(errs, err)
	}
	return errors.Join(append(errs, p.lab.Repair(ctx))...)
}
