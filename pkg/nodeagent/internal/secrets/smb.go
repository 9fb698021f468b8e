package secrets

import (
	"context"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/kube"
)

func smbUsersSecretOf(spec *v1alpha1.ResourceSpec) *v1alpha1.LocalSecretReference {
	if spec.FileShare == nil {
		return nil
	}
	return smbconf.Options(spec.FileShare).UsersSecretRef
}

// addSMBUsers adds the users of an SMB share to its variables. A Secret that cannot be read does not prevent the start, because
// the share can use the accounts on its disk. Users that come with an error may be older than those.
func (c *Cache) addSMBUsers(ctx context.Context, namespace string, spec *v1alpha1.ResourceSpec, values map[string]string) {
	ref := smbUsersSecretOf(spec)
	if ref == nil {
		return
	}
	data, err := c.Get(ctx, namespace, ref.Name)
	if err != nil {
		values[smbconf.UsersErrorVariable] = err.Error()
	} else if _, current := c.lookUpCurrent(kube.Key{Namespace: namespace, Name: ref.Name}); !current {
		values[smbconf.UsersErrorVariable] = "this host's copy of the Secret may be outdated"
	}
	for user, password := range data {
		values[smbconf.UserVariable+user] = string(password)
	}
}
