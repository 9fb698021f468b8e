package nodeagent

import "github.com/quorate/quorate/pkg/resourcetype/fileshare"

// connectShares lets file servers read Secrets: in the agent, and not in its guardian.
func (a *agent) connectShares() {
	t, _ := a.types.Get(fileshare.Name)
	if shares, ok := t.(*fileshare.Type); ok {
		shares.UseSecrets(a.secrets.GetCurrent)
	}
}
