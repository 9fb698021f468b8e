package pacemaker

import (
	"slices"
	"testing"
)

func TestTriggersAndInterfaces(t *testing.T) {
	const cib = `<cib><configuration><nodes><node id="1" uname="a"/></nodes><resources>
<primitive id="backup" class="systemd" type="backup.timer"/>
<primitive id="echo" class="systemd" type="echo.socket"/>
<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="i">
<nvpair id="i1" name="ip" value="10.9.9.9"/><nvpair id="i2" name="nic" value="wan"/></instance_attributes></primitive>
<primitive id="web" class="systemd" type="web"/>
<primitive id="web-socket" class="systemd" type="web.socket"/>
</resources></configuration></cib>`
	result, err := Import([]byte(cib), Options{Namespace: "default"})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range result.Resources {
		if service := r.Spec.GenericService; service != nil {
			got = append(got, service.Unit)
		} else {
			got = append(got, r.Spec.IPAddress.Interface)
		}
	}
	if want := []string{"backup.timer", "echo.socket", "wan", "web.service"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRoleReferenceIsNoDuplicate(t *testing.T) {
	const cib = `<configuration><acls><acl_role id="viewer"/>
<acl_user id="ops"><role_ref id="viewer"/></acl_user></acls></configuration>`
	result, err := Import([]byte(cib), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if result.Report.Count(NotImported) == 0 {
		t.Errorf("the ACLs are not reported: %v", result.Report)
	}
}
