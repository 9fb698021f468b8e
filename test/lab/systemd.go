package lab

import (
	"context"
	"fmt"
	"strings"
)

// systemdScript starts the machine's systemd as root's service manager, with its socket, its units and its control groups where those of a
// host's first process would be. It knows no unit but $0, whose file is the standard input, and so starts nothing of the machine's.
const systemdScript = `
export XDG_RUNTIME_DIR=/run SYSTEMD_UNIT_PATH=/run/systemd/system
mkdir -p $SYSTEMD_UNIT_PATH
cat > "$SYSTEMD_UNIT_PATH/$0"
echo '[Unit]' > $SYSTEMD_UNIT_PATH/basic.target
setsid sh -c 'echo 0 > /sys/fs/cgroup/cgroup.procs && exec unshare --cgroup /lib/systemd/systemd --user --unit=basic.target --log-target=console' \
  >>/var/log/systemd.log 2>&1 </dev/null &
for try in $(seq 200); do
  systemctl --user --quiet is-active basic.target 2>/dev/null && exit
  sleep 0.1
done
cat /var/log/systemd.log
exit 1`

// RunSystemd gives a host a real systemd with one unit, by its name and its file's content, until the host loses its power.
func (l *Lab) RunSystemd(ctx context.Context, host, unit, content string) error {
	var out strings.Builder
	if err := l.ExecStreams(ctx, Streams{In: strings.NewReader(content), Out: &out, Err: &out}, host, "sh", "-ec", systemdScript, unit); err != nil {
		return fmt.Errorf("starting systemd on %s: %w: %s", host, err, out.String())
	}
	return nil
}
