package guest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const nvmet = "/sys/kernel/config/nvmet"

func newNamespace(t testing.TB, mib int) *LUN {
	t.Helper()
	Run(t, "modprobe", "nvme_core", "multipath=0") // one device for each host
	Modprobe(t, "nvme-loop")
	name := fmt.Sprintf("disk%d", numbers.Add(1))
	l := &LUN{File: filepath.Join(mkdir(t, backing), name), Target: name}
	Run(t, "truncate", "-s", fmt.Sprint(mib<<20), l.File)
	subsystem := mkdir(t, nvmet, "subsystems", name)
	put(t, "1", subsystem, "attr_allow_any_host")
	namespace := mkdir(t, subsystem, "namespaces/1")
	put(t, l.File, namespace, "device_path")
	for _, setting := range []string{"buffered_io", "resv_enable", "enable"} {
		put(t, "1", namespace, setting)
	}
	port := mkdir(t, nvmet, "ports/1")
	if get(t, port, "addr_trtype") != "loop" {
		put(t, "loop", port, "addr_trtype")
	}
	Run(t, "ln", "-s", subsystem, filepath.Join(port, "subsystems", name))
	takeDown(t, writing("0", namespace, "enable"), removing(l.File))
	return l
}

// connect adds a controller with a new host ID, and returns its device.
func (l *LUN) connect(t testing.TB) string {
	t.Helper()
	id := fmt.Sprintf("00000000-0000-4000-8000-%012d", numbers.Add(1))
	options := fmt.Sprintf("transport=loop,nqn=%s,hostid=%s,hostnqn=nqn.2014-08.org.nvmexpress:uuid:%[2]s", l.Target, id)
	reply := Run(t, "sh", "-c", `exec 3<>/dev/nvme-fabrics; printf %s "$0" >&3; cat <&3`, options)
	var instance int
	if _, err := fmt.Sscanf(reply, "instance=%d", &instance); err != nil {
		t.Fatalf("connecting to %s: %q", l.Target, reply)
	}
	takeDown(t, writing("1", fmt.Sprintf("/sys/class/nvme/nvme%d/delete_controller", instance)))
	device := fmt.Sprintf("/dev/nvme%dn1", instance)
	Eventually(t, device, func() bool {
		f, err := os.Open(device)
		return err == nil && f.Close() == nil
	})
	return device
}

// readReport is ReadReservations with nvme-cli.
func readReport(t testing.TB, device string) (r Reservations) {
	t.Helper()
	var report struct {
		Type  int `json:"rtype"`
		Hosts []struct {
			Status int    `json:"rcsts"`
			Key    uint64 `json:"rkey"`
		} `json:"regctlext"`
	}
	out := Run(t, "nvme", "resv-report", device, "--eds", "--output-format=json")
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, host := range report.Hosts {
		key := fmt.Sprintf("%#x", host.Key)
		r.Keys = append(r.Keys, key)
		if host.Status&1 != 0 {
			r.Holder = key
			r.Type = fmt.Sprint("NVMe type ", report.Type)
		}
	}
	if report.Type == 3 {
		r.Type = "Write Exclusive, registrants only"
	}
	return r
}

// asNVMe translates the options of sg_persist into those of nvme-cli.
var asNVMe = strings.NewReplacer(
	"--register-ignore", "resv-register", "--register", "resv-register", "--reserve", "resv-acquire",
	"--clear", "resv-release --rrela=1", "--param-rk", "--crkey", "--param-sark=0x", "--nrkey=0x", "--param-sark=0", "--rrega=1",
	"--prout-type=1", "--rtype=1", "--prout-type=3", "--rtype=2", "--prout-type=5", "--rtype=3",
	"--prout-type=6", "--rtype=4", "--prout-type=7", "--rtype=5", "--prout-type=8", "--rtype=6",
)

// persistNVMe is Persist with nvme-cli.
func persistNVMe(t testing.TB, device string, options ...string) bool {
	t.Helper()
	args := strings.Fields(asNVMe.Replace(strings.Join(options, " ")) + " --namespace-id=1 " + device)
	out, err := Try(t, "nvme", args...)
	if err != nil && options[0] == "--register-ignore" {
		out, err = Try(t, "nvme", append(args, "--rrega=2", "--iekey")...)
	}
	if err != nil && !strings.Contains(out, "Reservation Conflict") {
		t.Fatalf("nvme %v: %v\n%s", args, err, out)
	}
	return err == nil
}
