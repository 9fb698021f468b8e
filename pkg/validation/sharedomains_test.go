package validation

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestShareDomains(t *testing.T) {
	name := func(text string) *v1alpha1.Resource {
		r := app(text, "shop", "shop-ip")
		r.Spec.Type, r.Spec.ResourceParameters = v1alpha1.TypeNetworkName, v1alpha1.ResourceParameters{NetworkName: &v1alpha1.NetworkName{Name: text}}
		return r
	}
	share := func(text, realm, on string) *v1alpha1.Resource {
		r := shareOn(text, v1alpha1.ShareSMB, "/srv/quorate/shop/"+text, text, "shop-disk", on)
		r.Spec.FileShare.SMB = &v1alpha1.SMBOptions{GuestAccess: v1alpha1.ShareReadOnly}
		if realm != "" {
			r.Spec.FileShare.SMB.Domain = &v1alpha1.ShareDomain{Realm: realm, Workgroup: "LAB"}
		}
		return r
	}
	netBIOS := func(on string) *v1alpha1.Resource {
		r := share("a", "", on)
		r.Spec.FileShare.SMB.NetBIOS = &v1alpha1.NetBIOS{}
		return r
	}
	const long = "sixteen-letters1"
	for what, c := range map[string]struct {
		shares []*v1alpha1.Resource
		want   string
	}{
		"one domain":           {[]*v1alpha1.Resource{share("a", "ad.test", "files"), share("b", "AD.TEST", "files"), share("c", "", "shop-ip")}, ""},
		"two names, no domain": {[]*v1alpha1.Resource{share("a", "", "files"), share("b", "", long)}, ""},
		"no name":              {[]*v1alpha1.Resource{share("a", "ad.test", "shop-ip")}, "add a NetworkName"},
		"long name":            {[]*v1alpha1.Resource{share("a", "ad.test", long)}, "at most 15"},
		"NetBIOS":              {[]*v1alpha1.Resource{netBIOS("files"), share("b", "", "shop-ip")}, ""},
		"NetBIOS, no name":     {[]*v1alpha1.Resource{netBIOS("shop-ip")}, "add a NetworkName"},
		"NetBIOS, long name":   {[]*v1alpha1.Resource{netBIOS(long)}, "too long for NetBIOS"},
		"NetBIOS, two names":   {[]*v1alpha1.Resource{netBIOS("files"), share("b", "", long)}, "one NetBIOS name"},
		"two domains":          {[]*v1alpha1.Resource{share("a", "ad.test", "files"), share("b", "other.test", "files")}, "b: spec.fileShare.smb.domain"},
		"two names":            {[]*v1alpha1.Resource{share("a", "ad.test", "files"), share("b", "", long)}, "b: spec.dependsOn"},
	} {
		o := good()
		o.Resources = append(append(o.Resources, name("files"), name(long)), c.shares...)
		var got []string
		for _, f := range Check(o).All() {
			got = append(got, f.Text())
		}
		if text := strings.Join(got, "\n"); !strings.Contains(text, c.want) || c.want == "" && text != "" {
			t.Errorf("%s: got %q, want %q", what, text, c.want)
		}
	}
}
