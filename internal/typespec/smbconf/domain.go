package smbconf

import (
	"errors"
	"fmt"
)

// maxMemberName is the length of a NetBIOS name.
const maxMemberName = 15

// CheckMemberName says why a network name cannot be the name of a domain member. A shortened name could be that of another computer,
// whose account the join would take over.
func CheckMemberName(networkName string) error {
	if networkName == "" {
		return errors.New("the server joins the domain under its network name: add a NetworkName to spec.dependsOn")
	}
	if len(networkName) > maxMemberName {
		return fmt.Errorf("the network name %q is too long for a computer account: use at most %d characters", networkName, maxMemberName)
	}
	return nil
}
