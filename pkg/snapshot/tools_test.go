package snapshot

import (
	"slices"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/api/v1alpha1"
)

// The problems are those that released agents report, except for the last.
func TestCannotRun(t *testing.T) {
	specs := map[string]string{
		"driver": "custom: {driver: tick}", "ocf": "ocf: {provider: heartbeat, agent: tick}", "unit": "genericService: {unit: tick.service}",
		"nfs": "fileShare: {protocol: NFS}", "nfs3": "fileShare: {protocol: NFS, nfs: {version3: true}}",
		"smb": "fileShare: {protocol: SMB}", "domain": "fileShare: {protocol: SMB, smb: {domain: {}}}",
		"app": "genericApplication: {command: [/bin/tick], user: tick}", "box": "container: {image: tick}", "db": "postgreSQL: {binDirectory: /pg}",
		"xfs": "physicalDisk: {device: /dev/a, fsType: xfs, mountPath: /a}", "lvm": "physicalDisk: {device: /dev/b, lvm: {}}",
		"drbd": "replicatedDisk: {fsType: ext4, mountPath: /b}",
	}
	for problem, want := range map[[2]string][]string{
		{"MissingTool", "/opt/quorate/drivers/tick"}:                {"driver"},
		{"InvalidSpec", "/opt/quorate/drivers/tick"}:                nil,
		{"AgentUnusable", "/usr/lib/ocf/resource.d/heartbeat/tick"}: {"ocf"},
		{"MissingTool", "/usr/lib/ocf/resource.d/other/tick"}:       nil,
		{"MissingTool", "tick.service"}:                             {"unit"},
		{"UnitUnfit", "tick.service"}:                               {"unit"},
		{"UnitEnabled", "tick.service"}:                             nil,
		{"MissingTool", "NFS/ganesha.nfsd"}:                         {"nfs", "nfs3"},
		{"MissingTool", "NFS/rpcbind"}:                              {"nfs3"},
		{"MissingTool", "SMB/libnss_wrapper.so"}:                    {"smb", "domain"},
		{"PortInUse", "SMB/445"}:                                    {"smb", "domain"},
		{"MissingTool", "SMB/winbindd"}:                             {"domain"},
		{"MissingTool", "SMB/wbinfo"}:                               {"domain"},
		{"NotExecutable", "/bin/tick"}:                              {"app"},
		{"UserMissing", "tick"}:                                     {"app"},
		{"ContainerdNotUsable", "/run/containerd.sock"}:             {"box"},
		{"MissingTool", "/pg"}:                                      {"db"},
		{"MissingTool", "xfs_repair"}:                               {"xfs"},
		{"MissingTool", "dmsetup"}:                                  {"lvm"},
		{"Unsupported", "/dev/b"}:                                   {"lvm"},
		{"MissingTool", "e2fsck"}:                                   {"drbd"},
		{"MissingTool", "mkfs.ext4"}:                                {"drbd"},
		{"MissingTool", "resize2fs"}:                                nil,
		{"MissingTool", "xfs_growfs"}:                               nil,
		{"MissingTool", "drbdadm"}:                                  {"drbd"},
		{"SecretNotUsable", "demo/driver"}:                          nil,
		{"InvalidSpec", "demo/driver"}:                              {"driver"},
	} {
		agent := &v1alpha1.AgentStatus{Problems: []v1alpha1.AgentProblem{{Reason: problem[0], Object: problem[1]}}}
		for name, spec := range specs {
			r := &v1alpha1.Resource{}
			r.Namespace, r.Name = "demo", name
			if err := yaml.UnmarshalStrict([]byte(spec), &r.Spec); err != nil {
				t.Fatal(err)
			}
			if got := CannotRun(agent, r) != nil; got != slices.Contains(want, name) {
				t.Errorf("%v keeps %s from running: %t", problem, name, got)
			}
		}
	}
}
